/**
 * Checks the files of a LevelDB before LevelDB opens them. LevelDB itself ignores damage: it treats a
 * directory without the file CURRENT as empty and deletes its files, does not notice a missing log, and skips
 * unreadable parts of a log.
 */
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { corrupt, levelCodeOf } from "../failures.ts";
import { damageInLog } from "./log-check.ts";

/** The result of the check. */
export interface Files {
  /**
   * Whether the database may be empty because it is new. If not, a database without records has lost them.
   */
  readonly pristine: boolean;
}

/** The manifest that a database is created with; the first open writes the next one. */
const FIRST_MANIFEST = "MANIFEST-000001";

/** A covering journal has everything that the logs may have lost, so these are not checked. */
export type JournalState = "unused" | "emptied" | "covering";

/** Checks the directory at `location`, which need not exist. */
export async function checkFiles(location: string, journal: JournalState = "unused"): Promise<Files> {
  const files: string[] = await readdir(location).catch((error: unknown) => {
    if (levelCodeOf(error) === "ENOENT") return [];
    throw error;
  });
  const logs = files.filter((file) => /^\d+\.log$/.test(file));
  const tables = files.filter((file) => /^\d+\.(ldb|sst)$/.test(file));
  if (!files.includes("CURRENT")) {
    const manifests = files.filter((file) => /^MANIFEST-\d+$/.test(file) && file !== FIRST_MANIFEST);
    // Opening would remove the packs of a store and the value files of a log, since they have no record.
    const ours = files.filter((file) => /\d\.(pack|value)$/.test(file));
    const remains = [
      ...logs,
      ...tables,
      ...manifests,
      ...ours,
      ...(journal === "unused" ? [] : ["a journal"]),
    ];
    if (remains.length === 0) return { pristine: true };
    throw corrupt(
      `${location} has ${remains.join(", ")} but not the file CURRENT that identifies the valid ones`,
    );
  }
  const current = (await readFile(join(location, "CURRENT"), "utf8")).trim();
  if (journal === "covering") return { pristine: false };
  if (logs.length === 0 && current !== FIRST_MANIFEST) throw corrupt(`${location} has lost its log`);
  for (const log of logs) await checkLog(join(location, log));
  return { pristine: tables.length === 0 };
}

async function checkLog(path: string): Promise<void> {
  const damage = damageInLog(await readFile(path));
  if (damage !== undefined) throw corrupt(`the log ${path} is damaged at byte ${damage}`);
}
