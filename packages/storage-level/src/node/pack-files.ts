/** The packs of a store that are files in its directory, beside those of LevelDB. */
import { open, readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { corrupt, levelCodeOf } from "../failures.ts";
import type { NewPack, OpenPack, PackFiles } from "../images/pack.ts";
import { syncDirectory } from "../journal/durable-file.ts";

const FILE_NAME = /^(\d+)\.pack$/;
/** One call cannot read or write 2 GiB. */
const STEP_BYTES_MAX = 2 ** 30;

export class PackDirectory implements PackFiles {
  readonly #location: string;

  constructor(location: string) {
    this.#location = location;
  }

  async list(): Promise<number[]> {
    return (await readdir(this.#location)).flatMap(
      (name) => FILE_NAME.exec(name)?.slice(1).map(Number) ?? [],
    );
  }

  async write({ number, pieces }: NewPack, stepBytes = STEP_BYTES_MAX): Promise<void> {
    const path = this.#pathOf(number);
    await using file = await open(path, "wx", 0o600);
    for (const { step, size } of stepsOf(pieces, stepBytes)) {
      const { bytesWritten } = await file.writev(step);
      // The system reports a full disk only if it has written nothing.
      if (bytesWritten < size) throw new Error(`There is no space left for ${path}`);
      await file.datasync();
    }
    await syncDirectory(this.#location);
  }

  async open(number: number): Promise<OpenPack> {
    const path = this.#pathOf(number);
    const file = await open(path, "r").catch((error: unknown) => {
      throw levelCodeOf(error) === "ENOENT" ? corrupt(`the file ${path} is lost`) : error;
    });
    return {
      read: async (targets, offset) => {
        let at = offset;
        for (const { step } of stepsOf(targets, STEP_BYTES_MAX)) at += (await file.readv(step, at)).bytesRead;
        return at - offset;
      },
      [Symbol.asyncDispose]: () => file.close(),
    };
  }

  remove(number: number): Promise<void> {
    return rm(this.#pathOf(number)).catch(() => {});
  }

  pause(): Promise<void> {
    return setImmediate();
  }

  #pathOf(number: number): string {
    return join(this.#location, `${String(number).padStart(6, "0")}.pack`);
  }
}

/** The same bytes in lists of pieces, of which all but the last have `stepBytes`. */
function* stepsOf(
  pieces: readonly Uint8Array[],
  stepBytes: number,
): Generator<{ step: Uint8Array[]; size: number }> {
  let step: Uint8Array[] = [];
  let size = 0;
  for (const piece of pieces) {
    for (let at = 0; at < piece.length;) {
      const part = piece.subarray(at, at + stepBytes - size);
      step.push(part);
      at += part.length;
      size += part.length;
      if (size < stepBytes) continue;
      yield { step, size };
      [step, size] = [[], 0];
    }
  }
  if (size > 0) yield { step, size };
}
