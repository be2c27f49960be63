/**
 * AP-23, AP-24: the open mutations of one client, in one chain of positions per route. After a reply upon
 * which the client may send a call again, the order is suspended: further mutations are refused, because they
 * would overtake that call. The client resumes it once it has all such replies.
 */
import type { Runtime } from "@khonsu/core";
import { errorCodeOf, mayBeResent } from "../reply.ts";
import { Position } from "./position.ts";

interface Chain {
  last: Position;
  openCount: number;
  /** Whether the client may send one of its calls again. */
  isBroken: boolean;
}

export class ClientOrder {
  #isSuspended = false;
  readonly #runtime: Runtime;
  readonly #isResent: boolean;
  readonly #chains = new Map<string, Chain>();
  #onResumed: (() => void) | undefined = undefined;
  #isCheckDue = false;

  /** @param isResent whether the client sends a call again after a temporary failure */
  constructor(runtime: Runtime, { isResent }: { readonly isResent: boolean }) {
    this.#runtime = runtime;
    this.#isResent = isResent;
  }

  get isSuspended(): boolean {
    return this.#isSuspended;
  }

  /** Refuses the client's further mutations until it has resumed. */
  suspend(): void {
    this.#isSuspended = true;
  }

  /** Call it only while the order is not suspended. */
  add(route: string): Position {
    const chain = this.#chains.get(route);
    const position = new Position(chain?.last);
    if (chain === undefined) this.#chains.set(route, { last: position, openCount: 1, isBroken: false });
    else {
      chain.last = position;
      chain.openCount++;
    }
    return position;
  }

  end(route: string, position: Position, reply: string): void {
    const chain = this.#chains.get(route)!;
    position.end(reply, this.#isResent);
    if (this.noteReply(reply)) chain.isBroken = true;
    if (--chain.openCount === 0) this.#chains.delete(route);
    if (this.#onResumed !== undefined) this.#checkSoon();
  }

  /**
   * Also for a call that has had no position, but may be a mutation. Returns whether it may be sent again.
   */
  noteReply(reply: string): boolean {
    const isTemporary = this.#isResent && mayBeResent(errorCodeOf(reply));
    this.#isSuspended ||= isTemporary;
    return isTemporary;
  }

  /** Calls `onResumed` once the calls of all broken chains have had their replies. */
  resume(onResumed: () => void): void {
    this.#onResumed = onResumed;
    this.#checkSoon();
  }

  /** A reply is sent in the turn in which its call ends, so the check waits for the next. */
  #checkSoon(): void {
    if (this.#isCheckDue) return;
    this.#isCheckDue = true;
    this.#runtime.schedule(0, () => {
      this.#isCheckDue = false;
      for (const chain of this.#chains.values()) if (chain.isBroken) return;
      const onResumed = this.#onResumed!;
      this.#onResumed = undefined;
      this.#isSuspended = false;
      onResumed();
    });
  }
}
