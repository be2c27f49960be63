/** Tests that a running node loads a changed secret from its file, once the file is complete. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { ClusterSecret } from "@khonsu/transport-connect/internal";
import { afterAll, expect, test } from "vitest";
import { SecretReloader } from "./secret-reloader.ts";

const directory = mkdtempSync(join(tmpdir(), "khonsu-renewal-"));
afterAll(() => rmSync(directory, { recursive: true }));
const [first, second] = ["first-0123456789", "second-0123456789"];

test("a change is applied once two checks have seen it, and an unusable file leaves the secret unchanged", async () => {
  const secretFile = join(directory, "cluster.secret");
  const renewed: (ClusterSecret | undefined)[] = [];
  const lines: string[] = [];
  const line = (kind: string) => (_: object, text: string) => void lines.push(`${kind}: ${text}`);
  const renewal = new SecretReloader({
    config: { secretFile },
    secret: { texts: [first] },
    log: { error: line("error"), info: line("info") } as never,
    onRenewed: (secret) => renewed.push(secret),
  });
  const change = async (text: string, checks = 2) => {
    writeFileSync(secretFile, text);
    for (let i = 0; i < checks; i++) await renewal.check();
  };
  await change(first);
  await change(`${first}\n${second.slice(0, 16)}`, 1);
  expect(renewed).toEqual([]);
  await change(`${first}\n${second}`, 5);
  expect(renewed).toEqual([{ texts: [first, second], isOptional: false }]);
  await change("", 5);
  expect(renewed).toHaveLength(1);
  await change(`${second}\nnone`);
  await change("none");
  expect(renewed.slice(1)).toEqual([{ texts: [second], isOptional: true }, undefined]);
  const used = "info: the changed cluster secret is now in use";
  const refused = "error: the changed cluster secret cannot be used; the previous one is kept";
  expect(lines).toEqual([used, refused, used, used]);
});
