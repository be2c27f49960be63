/** Reads a file at any position, for formats whose index is at the end. */
import { type FileHandle, open } from "node:fs/promises";

/** A program may drop a reader without ending it, and Node ends a process whose open handle is collected. */
const dropped = new FinalizationRegistry<FileHandle>((handle) => void handle.close().catch(() => {}));

export class PlainFile implements AsyncDisposable {
  readonly size: number;
  readonly #handle: FileHandle;

  private constructor(handle: FileHandle, size: number) {
    this.#handle = handle;
    this.size = size;
    dropped.register(this, handle, this);
  }

  static async open(path: string): Promise<PlainFile> {
    const handle = await open(path);
    try {
      return new PlainFile(handle, (await handle.stat()).size);
    } catch (error) {
      await handle.close();
      throw error;
    }
  }

  /** @throws Error if the file ends before that */
  async read(position: number, length: number): Promise<Uint8Array<ArrayBuffer>> {
    if (!(position >= 0 && length >= 0 && position + length <= this.size))
      throw new Error("it refers to data beyond its end: it is damaged or cut short");
    const bytes = new Uint8Array(length);
    await this.readInto(bytes, position);
    return bytes;
  }

  /** Fills `bytes`. @throws Error if the file ends before that */
  async readInto(bytes: Uint8Array, position: number): Promise<void> {
    const { length } = bytes;
    for (let filled = 0; filled < length;) {
      const { bytesRead } = await this.#handle.read(bytes, filled, length - filled, position + filled);
      if (bytesRead === 0) throw new Error("it became shorter while it was read");
      filled += bytesRead;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    dropped.unregister(this);
    await this.#handle.close();
  }
}
