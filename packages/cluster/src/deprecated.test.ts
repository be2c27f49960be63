import { expect, test } from "vitest";
import { double, omitted, optional, presentDouble, record, WireReader, WireWriter } from "./wire.ts";

test("a double is written unless it is 0, a present one always, and an omitted field leaves no property", () => {
  const codec = record<{ a: number; b: number; c?: number | undefined }>("Sample", {
    a: double(1),
    b: presentDouble(2),
    c: omitted(optional(presentDouble(3))),
  });
  for (const [value, length] of [
    [{ a: 0, b: 0 }, 9],
    [{ a: 1.5, b: -2, c: 0 }, 27],
  ] as const) {
    const writer = new WireWriter();
    codec.write(writer, value);
    const bytes = writer.finish();
    expect(bytes).toHaveLength(length);
    expect(codec.read(new WireReader(bytes, (why) => new Error(why)))).toStrictEqual(value);
  }
});
