/**
 * Each member holds a named lock, which Node releases when its thread ends. The locks assign member numbers
 * and show whether a member is alive (TH-9). No transaction waits for one.
 */
import { locks } from "node:worker_threads";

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
  return locks.request(`khonsu/${store}/${member}`, { ifAvailable: true }, (lock) => use(lock !== null));
}
