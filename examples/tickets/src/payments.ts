/**
 * Stands in for a payment service. Like a real one, it charges once for each idempotency key. It loses its
 * first response to each key, so the app has to ask again, and it declines the customer "broke".
 */
export class Payments {
  /** The customers, by the keys of their charges. */
  readonly charges = new Map<string, string>();

  /** Returns the status of the response. */
  charge(key: string, customer: string): number {
    if (customer === "broke") return 402;
    if (this.charges.has(key)) return 200;
    this.charges.set(key, customer);
    return 504;
  }
}
