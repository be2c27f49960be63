/**
 * Monitors the size of etcd's database, to warn before the quota is reached and to report it as the cause
 * afterwards.
 */
import type { Runtime } from "@khonsu/core";
import type { Etcd, EtcdSpace } from "../client/etcd.ts";
import { EtcdError } from "../errors.ts";

export interface SpaceWatchOptions {
  readonly etcd: Etcd;
  readonly runtime: Runtime;
  /** Called when `failure` or `warning` is raised or cleared. */
  readonly onChange: () => void;
}

const CHECK_MS = 1000;
/** A checkpoint needs room for a second copy of its shard, so the warning comes early. */
const WARNING_SHARE = 0.7;
const ADVICE = "docs/etcd.md shows how to make room";

export class SpaceWatch {
  readonly #options: SpaceWatchOptions;
  #space: EtcdSpace | undefined = undefined;
  #isFull = false;
  /** Whether the last check succeeded. A user without the root role is not allowed to run it. */
  #isChecked = false;
  #cancel: () => void = () => {};
  #isClosed = false;

  constructor(options: SpaceWatchOptions) {
    this.#options = options;
    if (options.etcd.space !== undefined) void this.#check();
  }

  /** `KHONSU_ETCD_NO_SPACE` while etcd rejects writes. */
  get failure(): EtcdError | undefined {
    if (!this.#isFull) return undefined;
    const quota = this.#space?.quotaBytes;
    const size = quota === undefined ? "" : ` of ${mebibytes(quota)}`;
    const message = `etcd has reached its quota${size} (alarm NOSPACE) and refuses all writes; ${ADVICE}`;
    return new EtcdError("KHONSU_ETCD_NO_SPACE", message);
  }

  get warning(): string | undefined {
    const { bytes = 0, quotaBytes, usedBytes = 0 } = this.#space ?? {};
    if (this.#isFull || quotaBytes === undefined || bytes < WARNING_SHARE * quotaBytes) return undefined;
    return `etcd's database has ${mebibytes(bytes)} (${mebibytes(usedBytes)} in use), and refuses all writes at its quota of ${mebibytes(quotaBytes)}; ${ADVICE}`;
  }

  /**
   * Updates the state from the outcome of a write. Older versions of etcd accept nested writes despite the
   * alarm.
   */
  onWrite(error: EtcdError | undefined): void {
    if (error?.code === "KHONSU_ETCD_NO_SPACE") this.#set(this.#space, true);
    else if (error === undefined && !this.#isChecked) this.#set(this.#space, false);
  }

  close(): void {
    this.#isClosed = true;
    this.#cancel();
  }

  async #check(): Promise<void> {
    const { etcd, runtime } = this.#options;
    // An unresponsive etcd is reported by the log watch.
    const space = await etcd.space?.().catch(() => undefined);
    if (this.#isClosed) return;
    this.#isChecked = space !== undefined;
    if (space !== undefined) this.#set(space, space.isFull);
    this.#cancel = runtime.schedule(CHECK_MS, () => void this.#check());
  }

  #set(space: EtcdSpace | undefined, isFull: boolean): void {
    const [wasFull, wasWarning] = [this.#isFull, this.warning !== undefined];
    this.#space = space;
    this.#isFull = isFull;
    if (isFull !== wasFull || (this.warning !== undefined) !== wasWarning) this.#options.onChange();
  }
}

function mebibytes(bytes: number): string {
  return `${Math.round(bytes / 2 ** 20)} MiB`;
}
