/**
 * AL-9: the groups that may have lost votes when the journal was cut. Opening the log repairs the journal, so
 * a file names them until each of them is removed.
 */
import { open, readFile, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { corrupt, levelCodeOf } from "../failures.ts";
import { syncDirectory } from "../journal/durable-file.ts";
import { nameInKeys } from "./log-keys.ts";

const NAME = "CUT";
const VERSION = 1;

/** The groups as in `nameInKeys`, or "all" until the log has been read. */
type Names = readonly string[] | "all";

export class CutGroups {
  readonly #location: string;
  #names: readonly string[];
  #saving: Promise<void> = Promise.resolve();

  private constructor(location: string, names: readonly string[]) {
    this.#location = location;
    this.#names = names;
  }

  /** Durably marks every group of the log in `location`. */
  static markAll(location: string): Promise<void> {
    return save(location, "all");
  }

  /** @param stored the groups that have records, as in `nameInKeys` */
  static async open(location: string, stored: readonly string[]): Promise<CutGroups> {
    const marked = await load(location);
    const names = marked === "all" ? stored : marked.filter((name) => stored.includes(name));
    if (marked === "all" || names.length < marked.length) await save(location, names);
    return new CutGroups(location, names);
  }

  has(group: string): boolean {
    return this.#names.includes(nameInKeys(group));
  }

  /** Call it once the records of the group are durably deleted. */
  async remove(group: string): Promise<void> {
    if (!this.has(group)) return;
    const write = async (): Promise<void> => {
      const names = this.#names.filter((name) => name !== nameInKeys(group));
      await save(this.#location, names);
      this.#names = names;
    };
    this.#saving = this.#saving.then(write, write);
    await this.#saving;
  }
}

async function load(location: string): Promise<Names> {
  const path = join(location, NAME);
  try {
    const { groups, version } = JSON.parse(await readFile(path, "utf8"));
    if (version === VERSION && (groups === "all" || Array.isArray(groups))) return groups;
  } catch (error) {
    if (levelCodeOf(error) === "ENOENT") return [];
    if (!(error instanceof SyntaxError)) throw error;
  }
  throw corrupt(`its journal was cut, and ${path} does not say which groups that concerns`);
}

async function save(location: string, groups: Names): Promise<void> {
  const path = join(location, NAME);
  if (groups.length === 0) await rm(path, { force: true });
  else {
    const file = await open(`${path}.new`, "w", 0o600);
    try {
      await file.writeFile(`${JSON.stringify({ version: VERSION, groups })}\n`);
      await file.sync();
    } finally {
      await file.close();
    }
    await rename(`${path}.new`, path);
  }
  await syncDirectory(location);
}
