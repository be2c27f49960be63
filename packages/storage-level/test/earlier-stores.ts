/** Unpacks the directories in `earlier-stores.json`, whose files are compressed. */
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";

const STORES = JSON.parse(
  await readFile(new URL("./earlier-stores.json", import.meta.url), "utf8"),
) as Record<string, Record<string, string>>;

/** @returns the new directory in `root` */
export async function unpacked(name: string, root: string): Promise<string> {
  const location = join(root, name);
  await mkdir(location);
  for (const [file, content] of Object.entries(STORES[name]!)) {
    await writeFile(join(location, file), gunzipSync(Buffer.from(content, "base64")));
  }
  return location;
}
