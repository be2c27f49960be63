/** Tests that a node's status shows the credentials that it could not reload. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { SecretReloader } from "../../src/node/security/secret-reloader.ts";
import { startNode } from "../../src/server/start-node.ts";

test("the status warns of an unusable file of tokens or of the secret until it is mended", async () => {
  const folder = mkdtempSync(join(tmpdir(), "khonsu-warnings-"));
  const [tokens, secretFile] = [join(folder, "tokens.json"), join(folder, "cluster.secret")];
  const mendTokens = () => writeFileSync(tokens, '{ "tokens": [] }');
  const mendSecret = () => writeFileSync(secretFile, "first-0123456789");
  mendTokens();
  mendSecret();
  // The test triggers the checks of the files, so that it need not wait for them.
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  const start = vi.spyOn(SecretReloader.prototype, "start").mockReturnValue(() => {});
  onTestFinished(() => {
    vi.useRealTimers();
    start.mockRestore();
    rmSync(folder, { recursive: true });
  });
  await using node = await startNode({
    ...{
      node: 1,
      cluster: "warned",
      data: join(folder, "data"),
      tokens,
      secretFile,
      log: { level: "fatal" },
    },
    bootstrap: [{ node: 1, address: "127.0.0.1:0" }],
  });
  const warningsAfter = async (change: () => void) => {
    change();
    vi.advanceTimersByTime(1000);
    for (let i = 0; i < 2; i++) await (start.mock.contexts[0] as SecretReloader).check();
    return node.status().warnings;
  };
  expect(await warningsAfter(() => writeFileSync(tokens, "{}"))).toEqual([
    `it still uses the previous tokens: Cannot use the tokens of ${tokens}: it has no list "tokens"`,
  ]);
  expect(await warningsAfter(mendTokens)).toEqual([]);
  expect(await warningsAfter(() => writeFileSync(secretFile, ""))).toEqual([
    `it still uses the previous cluster secret: Cannot use the secret of ${secretFile}: the file is empty`,
  ]);
  expect(await warningsAfter(mendSecret)).toEqual([]);
});
