/**
 * Each member holds a named lock, which Node releases when its thread ends. The locks assign member numbers
 * and show whether a member is alive (TH-9). No transaction waits for one.
 */
import * as threads from "node:worker_threads";
import { KhonsuError } from "@khonsu/core";

export interface HeldLock {
  release(): Promise<void>;
}

/** Resolves with undefined if another member has this number. */
export function lockMember(store: string, member: number): Promise<HeldLock | undefined> {
  return new Promise((resolve, reject) => {
    const ended = request(store, member, (isFree) => {
      if (!isFree) return resolve(undefined);
      const { promise, resolve: unlock } = Promise.withResolvers<void>();
      resolve({
        release: async () => {
          unlock();
          await ended;
        },
      });
      return promise;
    });
    ended.catch(reject);
  });
}

export function isAlive(store: string, member: number): Promise<boolean> {
  return request(store, member, (isFree) => !isFree);
}

function request<T>(store: string, member: number, use: (isFree: boolean) => T): Promise<Awaited<T>> {
  if (threads.locks === undefined) {
    const message = `A shared store needs Node 24.5 or later, and this is ${process.version}`;
    throw new KhonsuError("KHONSU_INVALID_OPTION", message);
  }
  return threads.locks.request(`khonsu/${store}/${member}`, { ifAvailable: true }, (lock) =>
    use(lock !== null),
  );
}
