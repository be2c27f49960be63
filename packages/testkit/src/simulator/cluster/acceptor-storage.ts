// The simulated storage of a replica behind the interface that drivers use. A process that has ended gets no
// more responses from it.

import { type AcceptorStorage, PaxosError } from "@khonsu/paxos";
import type { DiskError } from "../disk.ts";
import type { ReplicaStorage } from "../paxos/replica-storage.ts";
import type { NodeProcess } from "./node-machine.ts";

export function openAcceptorStorage(storage: ReplicaStorage, process: NodeProcess): AcceptorStorage {
  /** Begins a write. The promise settles when the process learns how the write ended. */
  const written = (begin: (done: (error?: DiskError) => void) => void): Promise<void> =>
    new Promise((resolve, reject) => {
      if (process.isOver) return;
      begin((error) =>
        process.run(() => {
          if (error === undefined) resolve();
          else reject(new PaxosError("KHONSU_STORAGE_FAILED", `Cannot write: ${error}`));
        }),
      );
    });
  return {
    recover: async () => storage.open(),
    write: ({ write, settled, records }) => written((done) => storage.write(write, settled, records, done)),
    saveImage: (slot, checkpointData) =>
      written((done) => storage.saveImage(slot, checkpointData.slice(), done)),
    readImage: async (slot, offset, length) => {
      const checkpointData = storage.readImage(slot);
      if (checkpointData === "io-error")
        throw new PaxosError("KHONSU_STORAGE_FAILED", `Cannot read the checkpoint at ${slot}`);
      return checkpointData?.slice(offset, offset + length);
    },
    readEntries: async (first, last) => storage.readEntries(first, last),
    close: async () => {},
  };
}
