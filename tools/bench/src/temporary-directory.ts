import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** A new directory, which is removed after the resources that are added later. */
export async function temporaryDirectory(resources: AsyncDisposableStack, suite: string): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), `bench-${suite}-`));
  return resources.adopt(directory, () => rm(directory, { recursive: true, force: true }));
}
