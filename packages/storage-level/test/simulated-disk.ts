/** A database and its files in memory, which tell each state that a crash or a power loss could leave. */
import { corrupt } from "../src/failures.ts";
import type { PackFiles } from "../src/images/pack.ts";
import { type LevelDatabase, LevelStorage, type OpenedStorageOptions } from "../src/index.ts";

const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString("hex");
const turn = () => new Promise<void>((resolve) => setImmediate(resolve));

export class SimulatedDisk {
  /** By their keys in hexadecimal. */
  records = new Map<string, Uint8Array>();
  readonly packs = new Map<number, Uint8Array>();
  readonly database: LevelDatabase;
  /** The bytes of each batch, and of each file. */
  readonly written = { batches: [] as number[], files: [] as number[] };
  /** Called after each change, and in the middle of a file. */
  onStep: (step: string) => void = () => {};
  /** Called before a file is complete. It may delay or fail the write. */
  beforeFile: () => unknown = turn;
  /** The records as of the last batch with a sync. */
  #synced = this.records;

  /** @param isJournaled whether it takes the records of a store that has a journal */
  constructor(isJournaled = false) {
    this.database = { ...this.#database, isJournaled };
  }

  open(options: OpenedStorageOptions & { readonly hasFiles?: boolean } = {}): Promise<LevelStorage> {
    return LevelStorage.over(this.database, {
      files: options.hasFiles === false ? undefined : this.files,
      ...options,
    });
  }

  /** @param hasLostPower whether the batches since the last sync are lost */
  copy(hasLostPower = false): SimulatedDisk {
    const copy = new SimulatedDisk(this.database.isJournaled);
    copy.records = copy.#synced = hasLostPower ? this.#synced : this.records;
    for (const [number, bytes] of this.packs) copy.packs.set(number, bytes);
    return copy;
  }

  get bytes(): number {
    return [...this.records.values(), ...this.packs.values()].reduce((sum, { length }) => sum + length, 0);
  }

  get writtenBytes(): number {
    return [...this.written.batches, ...this.written.files].reduce((sum, bytes) => sum + bytes, 0);
  }

  /** The values of the records with a tag. */
  withTag(tag: number): Uint8Array[] {
    const prefix = hex(Uint8Array.of(tag));
    return [...this.records].flatMap(([key, value]) => (key.startsWith(prefix) ? [value] : []));
  }

  readonly #database: LevelDatabase = {
    batch: async (operations, { sync }) => {
      await turn();
      const records = new Map(this.records);
      let bytes = 0;
      for (const operation of operations) {
        if (operation.type === "put") records.set(hex(operation.key), Uint8Array.from(operation.value));
        else records.delete(hex(operation.key));
        bytes += operation.key.length + (operation.type === "put" ? operation.value.length : 0);
      }
      this.records = records;
      if (sync) this.#synced = records;
      this.written.batches.push(bytes);
      this.onStep("a batch");
    },
    getMany: async (keys) => keys.map((key) => this.records.get(hex(key))),
    iterator: () => entriesOf(this.records),
    close: async () => {},
  };

  readonly files: PackFiles = {
    list: async () => [...this.packs.keys()],
    write: async ({ number, pieces, size }) => {
      this.packs.set(number, Buffer.concat(pieces, size >> 1));
      this.onStep("half of a file");
      await this.beforeFile();
      this.packs.set(number, Buffer.concat(pieces));
      this.written.files.push(size);
      this.onStep("a file");
    },
    open: async (number) => {
      const bytes = this.packs.get(number);
      if (bytes === undefined) throw corrupt(`the file ${number} is lost`);
      return {
        read: async (targets, offset) => copyInto(targets, bytes.subarray(offset)),
        async [Symbol.asyncDispose]() {},
      };
    },
    remove: async (number) => {
      this.packs.delete(number);
      this.onStep("a removal");
    },
    pause: turn,
  };
}

async function* entriesOf(
  records: ReadonlyMap<string, Uint8Array>,
): AsyncGenerator<[Uint8Array, Uint8Array]> {
  for (const key of [...records.keys()].sort()) yield [Buffer.from(key, "hex"), records.get(key)!];
}

function copyInto(targets: readonly Uint8Array[], bytes: Uint8Array): number {
  let at = 0;
  for (const target of targets) {
    const part = bytes.subarray(at, at + target.length);
    target.set(part);
    at += part.length;
  }
  return at;
}
