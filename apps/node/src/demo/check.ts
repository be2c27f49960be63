/** A condition that the demo checks, with the result. The demo succeeds only if all conditions hold. */
export interface Check {
  readonly name: string;
  readonly held: boolean;
  /** A description of the result. */
  readonly found: string;
}

export function check(name: string, held: boolean, found: string): Check {
  return { name, held, found };
}
