/**
 * IS-15: claims let a transaction of an embedded store commit although it keeps losing, such as a slow writer
 * of a hot row. Its next attempts and the commits of its rivals wait for the older claims that they overlap.
 * Nothing waits for a newer claim, so there is no deadlock. Claims only delay commits, and decide none.
 */
import type { Runtime } from "../runtime.ts";

/** A row, all of a key if `row` is undefined, or the whole store if `key` is undefined too. */
export interface ClaimScope {
  readonly key: string | undefined;
  readonly row?: string | undefined;
}

export interface Claim {
  readonly scope: ClaimScope;
  /** An older claim has a smaller one. */
  readonly number: number;
  readonly released: { readonly promise: Promise<void>; resolve(): void };
}

/** The writers in other threads, which see no claims of this one. */
export interface OtherThreads {
  /** Pauses all their commits until the returned function is called, or for about this long. */
  pause(milliseconds: number): () => void;
}

export class Claims {
  otherThreads: OtherThreads | undefined = undefined;
  /** By key and row, oldest first. */
  readonly #queues = new Map<string | undefined, Map<string | undefined, Claim[]>>();
  #lastNumber = 0;
  size = 0;

  add(scope: ClaimScope): Claim {
    const claim: Claim = { scope, number: ++this.#lastNumber, released: Promise.withResolvers<void>() };
    const rows = this.#queues.get(scope.key) ?? new Map<string | undefined, Claim[]>();
    const queue = rows.get(scope.row) ?? [];
    queue.push(claim);
    this.#queues.set(scope.key, rows.set(scope.row, queue));
    this.size++;
    return claim;
  }

  remove(claim: Claim): void {
    const { key, row } = claim.scope;
    const rows = this.#queues.get(key)!;
    const queue = rows.get(row)!;
    queue.splice(queue.indexOf(claim), 1);
    if (queue.length === 0) rows.delete(row);
    if (rows.size === 0) this.#queues.delete(key);
    this.size--;
    claim.released.resolve();
  }

  /** Waits for the claims that overlap `scopes` and are older than `own`. Undefined if there are none. */
  waitFor(scopes: Iterable<ClaimScope>, own: Claim | undefined): Promise<unknown> | undefined {
    const isOlder = ({ number }: Claim): boolean => own === undefined || number < own.number;
    const last = new Set<Claim>();
    for (const scope of scopes)
      for (const queue of this.#overlapping(scope))
        if (isOlder(queue[0]!)) last.add(queue.findLast(isOlder)!);
    return last.size === 0 ? undefined : Promise.all(Array.from(last, ({ released }) => released.promise));
  }

  *#overlapping({ key, row }: ClaimScope): Iterable<readonly Claim[]> {
    for (const rows of within(this.#queues, key)) yield* within(rows, row);
  }
}

/** The entry of undefined stands for all names. */
function within<V>(map: ReadonlyMap<string | undefined, V>, name: string | undefined): Iterable<V> {
  if (name === undefined) return map.values();
  return [map.get(name), map.get(undefined)].filter((value) => value !== undefined);
}

/** Most conflicts end within a few immediate retries, which delay nobody. */
export const CONFLICTS_BEFORE_CLAIM = 8;
/** An attempt keeps its claim for so many times the duration of the last one, and for this margin. */
const DURATION_FACTOR = 4;
const MARGIN_MS = 100;
/** A body may await a commit that its own claim delays. Each further claim would then last longer. */
const EXPIRIES_MAX = 2;
/** Other threads are paused for an attempt only once so many have lost despite a claim. */
const LOSSES_BEFORE_PAUSE = 4;

/** The claim of one call of `transact`. */
export class Claimant {
  readonly #claims: Claims;
  readonly #runtime: Runtime;
  #claim: Claim | undefined = undefined;
  #begunAt: number;
  #durationMs = 0;
  #expiries = 0;
  #losses = 0;
  #cancelExpiry: (() => void) | undefined = undefined;
  #resumeOthers: (() => void) | undefined = undefined;

  constructor(claims: Claims, runtime: Runtime) {
    this.#claims = claims;
    this.#runtime = runtime;
    this.#begunAt = runtime.now();
  }

  beforeBegin(): void {
    this.#begunAt = this.#runtime.now();
    if (this.#claim === undefined) return;
    const limit = DURATION_FACTOR * this.#durationMs + MARGIN_MS;
    if (this.#losses > LOSSES_BEFORE_PAUSE) this.#resumeOthers = this.#claims.otherThreads?.pause(limit);
    this.#cancelExpiry = this.#runtime.schedule(limit, () => {
      this.#expiries++;
      this.release();
    });
  }

  /** Returns a promise if a commit with these writes has to wait. */
  beforeCommit(writes: Iterable<ClaimScope>): Promise<unknown> | undefined {
    this.#durationMs = this.#runtime.now() - this.#begunAt;
    this.#cancelExpiry?.();
    const older = this.#claims.size === 0 ? undefined : this.#claims.waitFor(writes, this.#claim);
    if (older !== undefined) this.afterAttempt();
    return older;
  }

  /** Claims what the last attempt has lost, and returns a promise if the next one has to wait. */
  claim(lost: ClaimScope): Promise<unknown> | undefined {
    if (this.#expiries >= EXPIRIES_MAX) return undefined;
    this.#losses++;
    const scope = union(this.#claim?.scope ?? lost, lost);
    if (scope !== this.#claim?.scope) {
      this.release();
      this.#claim = this.#claims.add(scope);
    }
    return this.#claims.waitFor([scope], this.#claim);
  }

  /** Called at the end of each attempt. */
  afterAttempt(): void {
    this.#cancelExpiry?.();
    this.#resumeOthers?.();
    this.#cancelExpiry = this.#resumeOthers = undefined;
  }

  release(): void {
    this.afterAttempt();
    if (this.#claim !== undefined) this.#claims.remove(this.#claim);
    this.#claim = undefined;
  }
}

/** The smallest scope that covers both. It is `held` itself if that does. */
function union(held: ClaimScope, lost: ClaimScope): ClaimScope {
  if (held.key === undefined) return held;
  if (held.key !== lost.key) return { key: undefined };
  return held.row === undefined || held.row === lost.row ? held : { key: held.key };
}
