/**
 * One tab at a time may have a database open (SF-13). A store keeps its data in memory, so a second one would
 * overwrite the commits of the first. The browser releases the lock when its page is closed or crashes.
 */
import { KhonsuError } from "@khonsu/core";
import { failed, waitAborted } from "../failures.ts";
import type { LevelStorageOptions } from "../options.ts";
import { browserNavigator } from "./platform.ts";

/** After a reload the previous page may hold the lock for a moment, so even "refuse" waits this long. */
const GRACE_MS = 1000;

export interface WebLock {
  /** False once other code has stolen the lock. */
  readonly isHeld: boolean;
  release(): Promise<void>;
}

/** @throws KhonsuError `KHONSU_STORAGE_LOCKED`, `KHONSU_ABORTED`, `KHONSU_STORAGE_FAILED` */
export async function acquireLock({ location, ifLocked, signal }: LevelStorageOptions): Promise<WebLock> {
  const { locks } = browserNavigator();
  if (locks === undefined)
    throw failed(
      `Cannot open ${location}`,
      "Web Locks are missing. Serve the page over HTTPS or from localhost",
    );
  const grace = ifLocked === "wait" ? undefined : AbortSignal.timeout(GRACE_MS);
  const options = { signal: AbortSignal.any([signal, grace].filter((each) => each !== undefined)) };
  try {
    return await new Promise<WebLock>((resolve, reject) => {
      let isHeld = true;
      const hold = () =>
        new Promise<void>((unlock) => {
          const release = () => {
            unlock();
            return ended;
          };
          resolve({
            get isHeld() {
              return isHeld;
            },
            release,
          });
        });
      const ended = locks.request(`khonsu/${location}`, options, hold).catch((error: unknown) => {
        isHeld = false;
        reject(error);
      });
    });
  } catch (cause) {
    if (signal?.aborted) throw waitAborted(location, signal.reason);
    if (!grace?.aborted) throw failed(`Cannot lock ${location}`, cause);
    const message = `Cannot open ${location}: it is in use, in this tab or another one. Close it there, or pass ifLocked: "wait"`;
    throw new KhonsuError("KHONSU_STORAGE_LOCKED", message, { cause });
  }
}
