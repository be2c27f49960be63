/**
 * The state that all handles of one transaction share: its status, its hooks, its savepoints, and its scopes.
 * A scope is the transaction itself, a nested transaction, or a branch of `orElse`. The stores extend this
 * class with reads and writes.
 *
 * Invariant: only the handle of the innermost open scope may be used, and scopes end in the reverse order in
 * which they began.
 */
import { KhonsuError } from "../errors.ts";
import type { CommitTimestamp } from "../isolation/timestamp.ts";
import { OperationQueue } from "./operation-queue.ts";

export type TransactionStatus = "open" | "committing" | "committed" | "rolled back";

/** Writes that can be rolled back to a mark. */
export interface UndoableWrites {
  /** Opens a savepoint, and returns its mark for `rollbackTo`. `release` closes the savepoint. */
  savepoint(): number;
  /** Undoes all writes since `mark`. The savepoint stays open. */
  rollbackTo(mark: number): void;
  release(): void;
}

export interface Savepoint {
  /** Undefined for the savepoint at the start of a scope. */
  readonly name: string | undefined;
  readonly mark: number;
  readonly commitHooks: number;
  readonly rollbackHooks: number;
}

/** A nested transaction, or a branch of `orElse`, that is running. */
export interface Scope {
  readonly id: number;
  readonly outer: number;
  readonly start: Savepoint;
}

/** `retry` throws this to leave the body. `transact` catches it. @internal */
export const RETRY = new KhonsuError(
  "KHONSU_RETRY_OUTSIDE_TRANSACT",
  "This transaction is waiting for a change to the data that it has read; do not catch this error",
);

/** The store that a transaction belongs to. */
export interface ScopedHost {
  /** Set once the store is closed or its storage has failed, after which no transaction can continue. */
  readonly stopped: KhonsuError | undefined;
}

/** V8 constructs a subclass much faster if its base class has no fields, so these are only declared. */
export abstract class ScopedState<H extends ScopedHost = ScopedHost> {
  declare readonly host: H;
  /** Whether `transact` runs the transaction. If so, only `transact` commits it, and may retry its body. */
  declare readonly isManaged: boolean;
  abstract readonly isReadOnly: boolean;
  abstract readonly writes: UndoableWrites;
  declare status: TransactionStatus;
  /** The reason for a rollback that the caller did not request. */
  declare closedBy: KhonsuError | undefined;
  declare commitTimestamp: CommitTimestamp | undefined;
  /** The innermost open scope, whose handle may be used. */
  declare scope: number;
  declare wantsRetry: boolean;
  declare commitHooks: ((timestamp: CommitTimestamp) => void)[] | undefined;
  declare rollbackHooks: (() => void)[] | undefined;
  /** Undefined before the first savepoint, because few transactions have one. */
  declare private savepointsMade: Savepoint[] | undefined;
  declare private lastScope: number;
  /** Undefined in a transaction whose operations are all synchronous. */
  declare private queue: OperationQueue | undefined;

  constructor(host: H, isManaged: boolean) {
    this.host = host;
    this.isManaged = isManaged;
    this.status = "open";
    this.closedBy = undefined;
    this.commitTimestamp = undefined;
    this.scope = 0;
    this.wantsRetry = false;
    this.commitHooks = undefined;
    this.rollbackHooks = undefined;
    this.savepointsMade = undefined;
    this.lastScope = 0;
    this.queue = undefined;
  }

  /**
   * Releases the transaction's resources in its store. Called once, when an open transaction is rolled back.
   */
  protected abstract letGo(): void;

  /** Called when the body has returned a promise. */
  suspended(): void {}

  /** @throws KhonsuError unless the transaction is open and `scope` is the innermost open scope. */
  checkUsable(scope: number): void {
    if (this.status !== "open" || this.scope !== scope || this.host.stopped !== undefined)
      throw this.unusable();
  }

  checkWritable(scope: number): void {
    this.checkUsable(scope);
    if (this.isReadOnly) throw readOnly();
  }

  private unusable(): KhonsuError {
    if (this.closedBy !== undefined) return this.closedBy;
    if (this.host.stopped !== undefined) return this.host.stopped;
    if (this.status !== "open")
      return new KhonsuError("KHONSU_TRANSACTION_CLOSED", `Cannot use the transaction: it is ${this.status}`);
    return new KhonsuError(
      "KHONSU_TRANSACTION_BUSY",
      "Cannot use this handle: a nested transaction is running, or the handle's own transaction has ended",
    );
  }

  /** @throws KhonsuError unless the caller may commit or roll back with the handle of `scope`. */
  checkManualEnd(scope: number, what: string): void {
    this.checkUsable(scope);
    if (scope !== 0) {
      throw new KhonsuError("KHONSU_TRANSACTION_BUSY", `Cannot ${what} from within a nested transaction`);
    }
    if (this.isManaged) {
      const why = "transact commits when its body returns, and rolls back when it throws";
      throw new KhonsuError("KHONSU_TRANSACTION_BUSY", `Cannot ${what} manually: ${why}`);
    }
  }

  /** @deprecated Use `checkManualEnd`. */
  checkByHand(scope: number, what: string): void {
    this.checkManualEnd(scope, what);
  }

  /** @internal */
  get operations(): OperationQueue {
    this.queue ??= new OperationQueue();
    return this.queue;
  }

  /**
   * Starts a write that returns a promise. If it is rejected and the caller ignores that, the commit fails.
   *
   * @internal
   */
  startWrite<R>(scope: number, start: () => Promise<R>): Promise<R> {
    try {
      this.checkWritable(scope);
      return start();
    } catch (error) {
      return this.status === "open" ? this.operations.refuse(error) : Promise.reject(error);
    }
  }

  /**
   * See `OperationQueue.finish`. A store calls it before a manual commit.
   *
   * @internal
   */
  finishOperations(): Promise<void> | undefined {
    return this.queue?.finish();
  }

  /** Whether a body that has returned leaves nothing to wait for. @internal */
  get isReadyToCommit(): boolean {
    return this.status === "open" && !this.wantsRetry && this.queue === undefined && this.scope === 0;
  }

  /** Savepoints keep their position among operations that are still waiting. */
  private inOrder(apply: () => void): void {
    if (this.queue === undefined) apply();
    else this.queue.write(apply);
  }

  private get savepoints(): Savepoint[] {
    this.savepointsMade ??= [];
    return this.savepointsMade;
  }

  enter(): Scope {
    const scope: Scope = { id: ++this.lastScope, outer: this.scope, start: this.mark(undefined) };
    this.savepoints.push(scope.start);
    this.scope = scope.id;
    return scope;
  }

  /** Ends a scope and keeps its writes. */
  leave(scope: Scope): void {
    if (this.status !== "open") return;
    this.checkInnermost(scope);
    this.scope = scope.outer;
    this.releaseFrom(this.savepoints.lastIndexOf(scope.start));
  }

  /** Ends a scope and undoes its writes. */
  undo(scope: Scope): void {
    if (this.status !== "open") return;
    this.checkInnermost(scope);
    this.scope = scope.outer;
    try {
      this.rollbackTo(scope.start);
    } catch (error) {
      // Waiting would hide the failure of the hook.
      this.wantsRetry = false;
      throw error;
    } finally {
      this.releaseFrom(this.savepoints.lastIndexOf(scope.start));
    }
  }

  savepoint(name: string): void {
    this.savepoints.push(this.mark(name));
  }

  rollbackToSavepoint(name: string): void {
    const index = this.indexOf(name);
    this.releaseFrom(index + 1);
    this.rollbackTo(this.savepoints[index]!);
  }

  releaseSavepoint(name: string): void {
    this.releaseFrom(this.indexOf(name));
  }

  onCommit(hook: (timestamp: CommitTimestamp) => void): void {
    this.commitHooks ??= [];
    this.commitHooks.push(hook);
  }

  onRollback(hook: () => void): void {
    this.rollbackHooks ??= [];
    this.rollbackHooks.push(hook);
  }

  /** Ends the transaction without a change. Does nothing unless it is open. */
  rollback(reason: KhonsuError | undefined): void {
    if (this.status !== "open") return;
    this.status = "rolled back";
    this.closedBy = reason;
    this.letGo();
    this.runRollbackHooks(0);
  }

  /** @throws KhonsuError `KHONSU_HOOK_FAILED` after all hooks have run. */
  runCommitHooks(timestamp: CommitTimestamp): void {
    runHooks(this.commitHooks ?? [], (hook) => hook(timestamp), `The transaction committed at ${timestamp}`);
  }

  /** Runs and removes the hooks starting at index `from`. */
  runRollbackHooks(from: number): void {
    const hooks = this.rollbackHooks?.splice(from) ?? [];
    runHooks(hooks, (hook) => hook(), "The transaction was rolled back");
  }

  private mark(name: string | undefined): Savepoint {
    const savepoint = {
      name,
      mark: 0,
      commitHooks: this.commitHooks?.length ?? 0,
      rollbackHooks: this.rollbackHooks?.length ?? 0,
    };
    this.inOrder(() => {
      savepoint.mark = this.writes.savepoint();
    });
    return savepoint;
  }

  private rollbackTo(savepoint: Savepoint): void {
    this.inOrder(() => this.writes.rollbackTo(savepoint.mark));
    if (this.commitHooks !== undefined) this.commitHooks.length = savepoint.commitHooks;
    this.runRollbackHooks(savepoint.rollbackHooks);
  }

  private releaseFrom(index: number): void {
    for (const _ of this.savepoints.splice(index)) this.inOrder(() => this.writes.release());
  }

  /** The position of the newest savepoint with this name in the innermost scope. */
  private indexOf(name: string): number {
    for (let i = this.savepoints.length - 1; i >= 0; i--) {
      const savepoint = this.savepoints[i]!;
      if (savepoint.name === name) return i;
      if (savepoint.name === undefined) break;
    }
    throw new KhonsuError(
      "KHONSU_SAVEPOINT_UNKNOWN",
      `Cannot find the savepoint ${JSON.stringify(name)} in this transaction, or this nested one`,
    );
  }

  private checkInnermost(scope: Scope): void {
    if (this.scope === scope.id) return;
    const error = new KhonsuError(
      "KHONSU_TRANSACTION_BUSY",
      "Cannot end a nested transaction before those within it: await each before the next begins",
    );
    this.rollback(error);
    throw error;
  }
}

function readOnly(): KhonsuError {
  return new KhonsuError("KHONSU_READ_ONLY", "Cannot write: the transaction was begun read-only");
}

function runHooks<H>(hooks: readonly H[], run: (hook: H) => void, what: string): void {
  const failures: unknown[] = [];
  for (const hook of hooks) {
    try {
      run(hook);
    } catch (error) {
      failures.push(error);
    }
  }
  if (failures.length === 0) return;
  const cause = failures.length === 1 ? failures[0] : new AggregateError(failures);
  throw new KhonsuError("KHONSU_HOOK_FAILED", `${what}, but one of its hooks threw`, { cause });
}
