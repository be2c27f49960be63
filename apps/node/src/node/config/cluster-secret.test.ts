/** Tests the accepted formats of the cluster secret and of its file. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { readSecret } from "./cluster-secret.ts";
import { loadConfig, resolveConfig } from "./load.ts";

const directory = mkdtempSync(join(tmpdir(), "khonsu-secret-"));
afterAll(() => rmSync(directory, { recursive: true }));

const SMALL = {
  node: 1,
  cluster: "small",
  data: "data",
  bootstrap: [{ node: 1, address: "127.0.0.1:50052" }],
};
const [first, second] = ["first-0123456789", "second-0123456789"];
const secretFile = join(directory, "cluster.secret");
const both = { texts: [first, second], isOptional: false };

test.each<[string, string | Uint8Array, object | undefined]>([
  ["lines", `${first}\n${second}\n`, both],
  ["lines of Windows", `\ufeff${first}\r\n\r\n${second}\r\n`, both],
  ["UTF-16", Buffer.from(`\ufeff${first}\r\n${second}`, "utf16le"), both],
  ["commas", `${first}, ${second}`, both],
  ["none beside a secret", `${first}\nnone\n`, { texts: [first], isOptional: true }],
  ["none alone", "none\n", undefined],
])("a file with %s", async (_, content, expected) => {
  writeFileSync(secretFile, content);
  expect(await readSecret({ secretFile })).toEqual(expected);
});

test.each([
  ["", "the file is empty"],
  [" \n", "the file is empty"],
  ["short", "expected 16 to 256 ASCII characters"],
  [`${first}\nпароль-пароль-пароль`, "expected 16 to 256 ASCII characters"],
])("a file with %j is rejected", async (content, why) => {
  writeFileSync(secretFile, content);
  await expect(readSecret({ secretFile })).rejects.toMatchObject({
    code: "KHONSU_CONFIG_INVALID",
    message: expect.stringContaining(`${secretFile}: ${why}`),
  });
});

test("a file that is missing is named, and a secret in the environment overrides it", async () => {
  const config = await loadConfig({
    file: join(import.meta.dirname, "../../../khonsu.config.example.yaml"),
    environment: { KHONSU_SECRET_FILE: join(directory, "missing"), KHONSU_SECRET: `${first},none` },
  });
  expect(await readSecret(config)).toEqual({ texts: [first], isOptional: true });
  await expect(readSecret({ secretFile: config.secretFile })).rejects.toThrow("missing");
});

test("messages do not reveal a secret", () => {
  const code = "KHONSU_CONFIG_INVALID";
  for (const secret of ["hidden", 1234567890123456 as unknown as string, ["hidden"] as unknown as string]) {
    const wrong = () => resolveConfig({ ...SMALL, secret });
    expect(wrong).toThrow(expect.objectContaining({ code, message: expect.stringContaining("secret: ") }));
    expect(wrong).not.toThrow(/hidden|1234/);
  }
});
