/**
 * AP-33: the keys that a node accepts at present. It reads them again at intervals, and when a token needs
 * one that it does not know. If that fails, the known keys stay.
 */
import type { Runtime } from "@khonsu/core";
import { isError, messageOf } from "@khonsu/core/errors";
import type { KeySource, UserKey } from "./key-sources.ts";

export interface UserKeysOptions {
  readonly source: KeySource;
  readonly runtime: Pick<Runtime, "now" | "schedule">;
  readonly onFailure: (error: unknown) => void;
}

const REMOTE_REFRESH_MS = 60_000;
const FILE_REFRESH_MS = 2000;
/** After a few in a row, tokens cause one request to the issuer in this time, whether it responds or not. */
const REQUEST_PAUSE_MS = 5000;
const REQUESTS_IN_A_ROW = 3;
/** How long the keys of an issuer that is down stay valid. */
const KEPT_MS = 24 * 3_600_000;
const ABSENT_COUNT_MAX = 1000;

export class UserKeys {
  /** Why the last reading has failed; undefined if it has not. */
  problem: string | undefined = undefined;
  /** Called when a key has been withdrawn. */
  readonly listeners = new Set<() => void>();
  readonly #options: UserKeysOptions;
  #keys = new Map<string, UserKey>();
  /** The names of keys that were withdrawn, or looked for in vain. Oldest first. */
  readonly #absent = new Set<string>();
  #validUntil = Number.NEGATIVE_INFINITY;
  /** When the earlier requests will have been paid for by pauses. */
  #pausedUntil = Number.NEGATIVE_INFINITY;
  #reading: Promise<void> | undefined = undefined;
  #cancelRefresh = (): void => {};
  #isClosed = false;

  constructor(options: UserKeysOptions) {
    this.#options = options;
  }

  /** Reads a file at once, so that a mistake stops the start. @throws the error of the source */
  async open(): Promise<void> {
    const { source } = this.#options;
    if (source.isRemote) return;
    this.#accept(await source.read());
    this.#scheduleRefresh();
  }

  has({ id }: UserKey): boolean {
    return this.#keys.has(id) && this.#options.runtime.now() < this.#validUntil;
  }

  /**
   * Tries the keys that may have signed a token. It denies a token only if a reading has lacked its key.
   *
   * @param attempt resolves with undefined if the key does not fit
   * @returns "absent" if no key fits; "unknown" if that cannot be decided at present
   */
  async find<T extends object>(
    { kid, token }: { readonly kid: string | undefined; readonly token: string },
    attempt: (key: UserKey) => Promise<T | undefined>,
  ): Promise<T | "absent" | "unknown"> {
    const { isRemote } = this.#options.source;
    const tried = new Set<string>();
    const candidates = () =>
      [...this.#keys.values()].filter((key) => this.has(key) && (!isRemote || (kid ?? key.kid) === key.kid));
    const tryNewKeys = async (): Promise<T | undefined> => {
      for (const key of candidates()) {
        const result = tried.has(key.id) ? undefined : await attempt(key);
        if (result !== undefined) return result;
        tried.add(key.id);
      }
      return undefined;
    };
    const known = await tryNewKeys();
    if (known !== undefined) return known;
    // A reading that began before the token arrived may lack its key, but any other has to follow it.
    await this.#reading;
    const early = await tryNewKeys();
    if (early !== undefined) return early;
    const isRead = !isRemote || this.#reading !== undefined || this.#mayRequest();
    if (isRead) await this.#read();
    const late = await tryNewKeys();
    if (late !== undefined) return late;
    // If the token names a known key, its signature is wrong.
    if (!isRemote || (kid !== undefined && tried.size > 0)) return "absent";
    const name = kid ?? token;
    if (isRead && this.problem === undefined) this.#noteAbsent(name);
    return this.#absent.has(name) ? "absent" : "unknown";
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelRefresh();
  }

  #mayRequest(): boolean {
    return this.#pausedUntil - this.#options.runtime.now() <= (REQUESTS_IN_A_ROW - 1) * REQUEST_PAUSE_MS;
  }

  /** Never rejects. */
  #read(): Promise<void> {
    if (this.#reading !== undefined) return this.#reading;
    const { onFailure, runtime, source } = this.#options;
    this.#cancelRefresh();
    this.#pausedUntil = Math.max(this.#pausedUntil, runtime.now()) + REQUEST_PAUSE_MS;
    const fail = (error: unknown): void => {
      // A failed `fetch` has its reason only in the cause.
      const isCauseNeeded = source.isRemote && isError(error) && error.cause !== undefined;
      this.problem = messageOf(error) + (isCauseNeeded ? `: ${messageOf(error.cause)}` : "");
      onFailure(error);
    };
    this.#reading = source
      .read()
      .then((keys) => this.#accept(keys), fail)
      .finally(() => {
        this.#reading = undefined;
        this.#scheduleRefresh();
      });
    return this.#reading;
  }

  #scheduleRefresh(): void {
    const { runtime, source } = this.#options;
    const milliseconds = source.isRemote ? REMOTE_REFRESH_MS : FILE_REFRESH_MS;
    if (!this.#isClosed) this.#cancelRefresh = runtime.schedule(milliseconds, () => void this.#read());
  }

  #accept(keys: readonly UserKey[]): void {
    const { runtime, source } = this.#options;
    const former = this.#keys;
    // A key that is kept need not be imported again.
    this.#keys = new Map(keys.map((key) => [key.id, former.get(key.id) ?? key]));
    this.#validUntil = source.isRemote ? runtime.now() + KEPT_MS : Number.POSITIVE_INFINITY;
    this.problem = undefined;
    const withdrawn = [...former.values()].filter(({ id }) => !this.#keys.has(id));
    for (const { kid } of withdrawn) if (kid !== undefined) this.#noteAbsent(kid);
    for (const { kid } of keys) if (kid !== undefined) this.#absent.delete(kid);
    if (withdrawn.length > 0) for (const listener of this.listeners) listener();
  }

  #noteAbsent(name: string): void {
    if (this.#absent.add(name).size > ABSENT_COUNT_MAX)
      this.#absent.delete(this.#absent.keys().next().value!);
  }
}
