import { execFileSync } from "node:child_process";
import { Field, Int32, Schema } from "apache-arrow";
import { expect, test } from "vitest";
import { RowCodec } from "./row-codec.ts";

const many = (count: number) => Array.from({ length: count }, (_, i) => `column ${i}`);

test.each([
  [["id", "price"]],
  [["7", "", '"]; throw 1; //', "a\u2028b", "name0"]],
  [["__proto__", "constructor"]],
  [many(120)],
  [many(121)],
])("the thousandth row is as plain and as strictly validated as the first (%#)", (names) => {
  const codec = new RowCodec(new Schema(names.map((name) => new Field(name, new Int32(), false))));
  const row = Object.fromEntries(names.map((name, i) => [name, i]));
  for (let i = 0; i < 1000; i++) codec.toBatch([row]);
  for (const length of [1, 100]) {
    const batch = codec.toBatch(Array.from({ length }, () => row));
    const read = codec.row(batch);
    expect(Object.entries(read)).toEqual(Object.entries(row));
    expect(Object.getPrototypeOf(read)).toBe(Object.prototype);
    expect(codec.row(batch)).not.toBe(read);
  }
  expect(() => codec.toBatch([{ ...row, [names[1]!]: 0.5 }])).toThrow("it holds whole numbers");
});

test("nothing is compiled where the platform forbids it", () => {
  const program = `
    import { compiledMakers } from ${JSON.stringify(new URL("./row-makers.ts", import.meta.url))};
    console.log(typeof compiledMakers(["id"], []));`;
  const run = (...flags: string[]) =>
    execFileSync(process.execPath, [...flags, "--input-type=module", "-e", program], { encoding: "utf8" });
  expect(run()).toBe("object\n");
  expect(run("--disallow-code-generation-from-strings")).toBe("undefined\n");
});
