/**
 * A file whose writes are durable when they resolve. Overwriting bytes takes half as long as extending a
 * file, which also changes the metadata of the file. So the file grows in large steps, with zeros after the
 * written bytes.
 */
import { close, constants, fdatasync, fstatSync, openSync, write } from "node:fs";
import { chmod, mkdir, open, stat } from "node:fs/promises";
import { dirname, resolve } from "node:path";

/** The number of bytes by which the file grows. */
export const ROOM_BYTES = 2 ** 18;

/** On Linux this flag combines a write and its `fdatasync` into one system call. */
const DSYNC: number = process.platform === "linux" ? constants.O_DSYNC : 0;

export class DurableFile {
  readonly #file: number;
  readonly #stepBytes: number;
  #room: number;

  /** Opens the file at `path` for reading and writing, or creates it. */
  constructor(path: string, stepBytes = ROOM_BYTES) {
    this.#file = openSync(path, constants.O_RDWR | constants.O_CREAT | DSYNC, 0o600);
    this.#stepBytes = stepBytes;
    // A step that a crash has interrupted is repeated, so that acknowledged bytes lie in whole steps (AL-8).
    this.#room = Math.floor(fstatSync(this.#file).size / stepBytes) * stepBytes;
  }

  /** The size of the file, in whole steps. */
  get size(): number {
    return this.#room;
  }

  /** Writes `bytes` at offset `at`. After a rejection any part of them may be in the file. */
  write(bytes: Buffer, at: number): Promise<void> {
    const end = at + bytes.byteLength;
    if (end <= this.#room) return this.#write(bytes, at);
    const grown = Math.ceil(end / this.#stepBytes) * this.#stepBytes;
    const zeros = Buffer.alloc(grown - end);
    return this.#write(Buffer.concat([bytes, zeros]), at).then(() => {
      this.#room = grown;
    });
  }

  close(): Promise<void> {
    return new Promise((resolve, reject) => {
      close(this.#file, (error) => (error === null || error === undefined ? resolve() : reject(error)));
    });
  }

  #write(bytes: Buffer, at: number): Promise<void> {
    return new Promise((resolve, reject) => {
      const finish = (error: Error | null) => (error === null ? resolve() : reject(error));
      const next = (from: number) => {
        write(this.#file, bytes, from, bytes.byteLength - from, at + from, (error, written) => {
          if (error !== null) reject(error);
          else if (from + written < bytes.byteLength) next(from + written);
          else if (DSYNC === 0) fdatasync(this.#file, finish);
          else resolve();
        });
      };
      next(0);
    });
  }
}

/**
 * Creates the directory at `path` and its parents, unless they exist. They are durable when this resolves.
 * Otherwise a crash could lose a new directory and everything in it.
 *
 * Only its owner can enter the directory afterwards, even if it existed. That is what protects the files of
 * LevelDB, whose own permissions follow the umask.
 */
export async function makeDirectory(path: string, sync = syncDirectory): Promise<void> {
  const first = await mkdir(path, { recursive: true, mode: 0o700 });
  if (first === undefined) return closeToOthers(path);
  const top = dirname(resolve(first));
  for (let created = resolve(path); created !== top; created = dirname(created)) await sync(dirname(created));
}

/** The sticky bit marks a directory that accounts share on purpose, such as `/tmp`. */
const STICKY = 0o1000;

async function closeToOthers(path: string): Promise<void> {
  const { mode } = await stat(path);
  if ((mode & 0o077) === 0 || (mode & STICKY) !== 0) return;
  // A mounted volume may belong to another account, or have no permissions at all.
  await chmod(path, mode & 0o7700).catch(() => {});
}

/** Syncs the directory at `path`, so that new files survive a crash. */
export async function syncDirectory(path: string): Promise<void> {
  const isWindows = process.platform === "win32";
  try {
    // Windows flushes only handles that are opened for writing. Other systems open directories for reading
    // only.
    const directory = await open(path, isWindows ? "r+" : "r");
    try {
      await directory.sync();
    } finally {
      await directory.close();
    }
  } catch (error) {
    // Some Windows file systems refuse to flush a directory. The user's own files can still be written.
    if (!isWindows || !REFUSALS.includes((error as NodeJS.ErrnoException).code ?? "")) throw error;
  }
}

const REFUSALS = ["EACCES", "EINVAL", "EISDIR", "EPERM"];
