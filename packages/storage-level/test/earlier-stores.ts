/** Unpacks the directories in `earlier-stores.json`, whose files are compressed. */
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";

const STORES = JSON.parse(
  await readFile(new URL("./earlier-stores.json", import.meta.url), "utf8"),
) as Record<string, Record<string, string>>;

/** The rows of `items` in the stores of versions 1 to 3. */
export const WRITTEN = Array.from({ length: 313 }, (_, id) =>
  id === 7
    ? { id, price: 1, name: "changed" }
    : { id, price: id / 4, name: id % 3 === 0 ? null : `item ${id}` },
);

/** @returns the new directory in `root` */
export async function unpacked(name: string, root: string): Promise<string> {
  const location = join(root, name);
  await mkdir(location);
  for (const [file, content] of Object.entries(STORES[name]!)) {
    await writeFile(join(location, file), gunzipSync(Buffer.from(content, "base64")));
  }
  return location;
}
