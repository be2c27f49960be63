/** Tests which files and directories are flushed, by spying on file system calls. */
import type { FileHandle } from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { afterAll, afterEach, expect, test, vi } from "vitest";
import { syncDirectory } from "../src/journal/durable-file.ts";

// A mock of the module would not reach sources that an earlier test file has loaded.
const open = vi.spyOn(process.getBuiltinModule("node:fs/promises"), "open");
syncBuiltinESMExports();
afterAll(() => {
  open.mockRestore();
  syncBuiltinESMExports();
});

const platform = Object.getOwnPropertyDescriptor(process, "platform")!;
afterEach(() => {
  Object.defineProperty(process, "platform", platform);
  open.mockReset();
});

/** Flushes a directory on the given system, with `sync` as the result of the flush. */
async function flushedOn(system: string, sync: () => Promise<void>) {
  Object.defineProperty(process, "platform", { ...platform, value: system });
  const handle = { sync: vi.fn(sync), close: vi.fn(async () => {}) };
  open.mockResolvedValue(handle as unknown as FileHandle);
  const outcome = await syncDirectory(tmpdir()).then(
    () => "done",
    (error) => error.code,
  );
  expect(handle.sync).toHaveBeenCalledOnce();
  expect(handle.close).toHaveBeenCalledOnce();
  return { outcome, flags: open.mock.lastCall?.[1] };
}

test("directories are flushed on Windows too, where that requires write access", async () => {
  expect(await flushedOn("win32", async () => {})).toEqual({ outcome: "done", flags: "r+" });
  expect(await flushedOn("linux", async () => {})).toEqual({ outcome: "done", flags: "r" });
});

test("a Windows file system may refuse to flush directories, but no other failure is ignored", async () => {
  const fail = (code: string) => async () => Promise.reject(Object.assign(new Error(code), { code }));
  expect(await flushedOn("win32", fail("EPERM"))).toMatchObject({ outcome: "done" });
  expect(await flushedOn("win32", fail("EIO"))).toMatchObject({ outcome: "EIO" });
  expect(await flushedOn("linux", fail("EPERM"))).toMatchObject({ outcome: "EPERM" });
});
