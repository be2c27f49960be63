import { expect, onTestFinished, test, vi } from "vitest";
import { loadApp } from "./load-app.ts";

test("a Node that does not run TypeScript is told the flag that prevents it", async () => {
  const feature = vi.spyOn(process.features, "typescript", "get").mockReturnValue(false);
  onTestFinished(() => feature.mockRestore());
  const loading = loadApp("app.ts", { onFile() {}, ended: new AbortController().signal });
  await expect(loading).rejects.toMatchObject({
    code: "KHONSU_APP_FAILED",
    message: expect.stringContaining("without --no-strip-types"),
  });
});
