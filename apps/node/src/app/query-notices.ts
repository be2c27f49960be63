/**
 * AP-57: tells a client which of its calls are queries. It has only their names, and would report one that
 * gets no reply as in doubt. Most queries have their results before a notice is due, and so cost no message.
 */
import { errorCodeOf, mayBeResent } from "@khonsu/app/internal";
import type { Runtime } from "@khonsu/core";

const NOTICE_MS = 20;

export class QueryNotices {
  readonly #runtime: Runtime;
  readonly #send: (item: string) => void;
  /** The numbers of the open queries that have had no notice. */
  readonly #numbers = new Set<string>();
  #isDue = false;

  constructor(runtime: Runtime, send: (item: string) => void) {
    this.#runtime = runtime;
    this.#send = send;
  }

  begin(number: string): void {
    this.#numbers.add(number);
    if (this.#isDue) return;
    this.#isDue = true;
    this.#runtime.schedule(NOTICE_MS, () => {
      this.#isDue = false;
      for (const each of this.#numbers) this.#send(`query ${each}`);
      this.#numbers.clear();
    });
  }

  /** Call it before the reply is sent. The next attempt may reach a node that is silent. */
  end(number: string, reply: string): void {
    if (this.#numbers.delete(number) && mayBeResent(errorCodeOf(reply))) this.#send(`query ${number}`);
  }
}
