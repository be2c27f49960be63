/** Packs all packages into the files that the registry would get. */
import { execFile } from "node:child_process";
import { mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";

export const ROOT = join(import.meta.dirname, "../../..");

/** The packed files by the names of their packages. */
export type Packed = ReadonlyMap<string, string>;

/** Packs every package into a new directory. */
export async function packAll(directory: string): Promise<Packed> {
  mkdirSync(directory);
  await promisify(execFile)("npx", ["-y", "pnpm@12", "pack-all", directory], {
    cwd: ROOT,
    maxBuffer: 2 ** 26,
  });
  return packedIn(directory);
}

export function packedIn(directory: string): Packed {
  return new Map(
    readdirSync(directory).map((file) => [
      file.replace(/^khonsu-(.*?)-\d.*$/, "@khonsu/$1"),
      join(directory, file),
    ]),
  );
}
