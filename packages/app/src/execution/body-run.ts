/** One run of a call's body, under its deadline and the node's supervisor. */
import type { TransactionContext } from "@khonsu/core";
import { offeredInternalsOf, verifyReferences } from "@khonsu/core/tables";
import { tablesIn } from "../definition.ts";
import { resultReply } from "../reply.ts";
import { type Call, withinLimit } from "./call.ts";
import { Deadline } from "./deadline.ts";
import type { Environment } from "./environment.ts";
import { StuckError } from "./stuck-calls.ts";
import { type AppCode, inOwnJob } from "./supervisor.ts";

/** One of the two is called, possibly at once. Promises in their place would slow down a batch. */
export interface BodyListener {
  onReturned(reply: string): void;
  onThrown(error: unknown): void;
}

/** Call it after `isolate`, and await the result directly. Resolves with the reply. */
export function runBody(call: Call, tx: TransactionContext, environment: Environment): Promise<string> {
  return new Promise((onReturned, onThrown) =>
    new BodyRun(call, tx, environment, { onReturned, onThrown }).start(),
  );
}

export class BodyRun implements AppCode {
  readonly name: string;
  readonly #call: Call;
  readonly #tx: TransactionContext;
  readonly #environment: Environment;
  readonly #listener: BodyListener;
  #isEnded = false;

  constructor(call: Call, tx: TransactionContext, environment: Environment, listener: BodyListener) {
    this.name = call.name;
    this.#call = call;
    this.#tx = tx;
    this.#environment = environment;
    this.#listener = listener;
  }

  get user(): string | undefined {
    return this.#call.user?.id;
  }

  get job(): AppCode["job"] {
    return this.#call.job;
  }

  /** Call it after `isolate`. */
  start(): void {
    const { stuck, supervisor } = this.#environment;
    if (stuck.has(this.#call)) this.#listener.onThrown(new StuckError(this.name));
    else if (supervisor === undefined) void this.#execute();
    else inOwnJob(() => void supervisor.enter(this, () => this.#execute()));
  }

  onStuck(milliseconds: number, isCertain: boolean): void {
    const error = this.#environment.stuck.add(this.#call, milliseconds, isCertain);
    if (this.#end()) this.#listener.onThrown(error);
  }

  /** Encodes the result inside the transaction, so that a result which cannot be sent rolls the call back. */
  async #execute(): Promise<void> {
    const [call, tx, environment] = [this.#call, this.#tx, this.#environment];
    const startedAt = environment.runtime.now();
    const deadline = new Deadline(call, startedAt, environment);
    let reply: string | undefined;
    let error: unknown;
    offeredInternalsOf(tx).guardOperations?.(deadline.check);
    try {
      const taken = call.takeArguments();
      const args = taken instanceof Promise ? await taken : taken;
      const jobs = call.jobs?.(tx, call);
      const context = { tables: tablesIn(tx, call.tables), tx, user: call.user, jobs };
      const result = await call.definition.run(context, args);
      const adding = jobs?.finish();
      if (adding !== undefined) await adding;
      // An orphan fails this call, and not the commit that it shares with others (TB-22).
      const verifying = verifyReferences(tx);
      if (verifying instanceof Promise) await verifying;
      reply = withinLimit(resultReply(result), environment);
    } catch (thrown) {
      error = thrown;
    }
    const milliseconds = environment.runtime.now() - startedAt;
    if (milliseconds >= environment.limits.slowMs)
      environment.onEvent({ kind: "slow", name: this.name, milliseconds });
    if (!this.#end()) return;
    if (reply === undefined || deadline.error !== undefined) this.#listener.onThrown(deadline.error ?? error);
    else this.#listener.onReturned(reply);
  }

  /** Returns false if it has ended before. A branch that outlives its body can still get stuck. */
  #end(): boolean {
    if (this.#isEnded) return false;
    this.#isEnded = true;
    offeredInternalsOf(this.#tx).guardOperations?.(undefined);
    this.#environment.supervisor?.leave(this);
    return true;
  }
}
