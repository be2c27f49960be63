/**
 * Packs every package, installs the packages in folders outside the checkout as users do, and uses them
 * there. It covers npm, pnpm and yarn, packed files and the git URL, and the oldest supported and the newest
 * Node. The git URL installs what is committed, so commit changes before you check them.
 *
 *     node tools/install-check/src/main.ts [part…]
 *
 * `KHONSU_PACKED` names a directory of `pack-all` to check instead, such as that of an earlier release.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { app } from "./app.ts";
import { gitUrl, globalCommand } from "./git-url.ts";
import { npm } from "./npm.ts";
import type { Packed } from "./pack-all.ts";
import { packAll, packedIn } from "./pack-all.ts";
import { pnpm } from "./pnpm.ts";
import { seconds } from "./seconds.ts";
import { somePackages } from "./some-packages.ts";
import { yarn } from "./yarn.ts";

/** The parts of the check, in the order in which they run. */
const PARTS: Readonly<Record<string, (folder: string, packed: Packed) => Promise<void>>> = {
  app,
  npm,
  pnpm,
  yarn,
  some: somePackages,
  git: gitUrl,
  global: globalCommand,
};

const chosen = process.argv.slice(2);
if (chosen.length === 0) {
  // It builds everything a fourth time.
  console.log("SKIPPED: the global installation, which `install-check global` tries");
  chosen.push(...Object.keys(PARTS).filter((name) => name !== "global"));
}
const unknown = chosen.find((name) => !(name in PARTS));
if (unknown !== undefined) throw new Error(`There is no part "${unknown}": ${Object.keys(PARTS).join(", ")}`);

const scratch = mkdtempSync(join(tmpdir(), "khonsu-install-"));
process.once("exit", () => rmSync(scratch, { recursive: true, force: true }));

try {
  const { KHONSU_PACKED } = process.env;
  const packed = KHONSU_PACKED
    ? packedIn(resolve(KHONSU_PACKED))
    : await seconds("packed every package", () => packAll(join(scratch, "packed")));
  for (const [name, part] of Object.entries(PARTS)) {
    if (chosen.includes(name)) await part(join(scratch, name), packed);
  }
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
}
