import { expect, test } from "vitest";
import { Random } from "../../../../testkit/src/values/random.ts";
import { bytesOfCell } from "../../cells/cell.ts";
import { decimal } from "../../schema/column-types.ts";
import { cellOfDecimal, decimalOfCell } from "./decimal-text.ts";

test("the direct conversions of decimals equal the general ones, or decline", () => {
  const random = new Random(1);
  const digits = (count: number) =>
    Array.from({ length: count }, () => random.pick([..."0001456999"])).join("");
  const odd = [
    "",
    "-",
    ".",
    "-.",
    "1..2",
    "1e3",
    " 1",
    "+1",
    "--1",
    "1-",
    "-0",
    "-0.0",
    "4294967296",
    "-4294967296",
  ];
  const counts = { written: 0, read: 0 };
  for (let i = 0; i < 20_000; i++) {
    const precision = 1 + random.below(24);
    const scale = random.below(random.pick([3, precision]) + 1) % (precision + 1);
    const fraction = random.chance(4) ? "" : `.${digits(random.below(scale + 2))}`;
    const text = odd[i % 200] ?? `${random.pick(["", "-"])}${digits(random.below(17))}${fraction}`;
    const type = decimal(precision, scale);
    const direct = cellOfDecimal(text, precision, scale);
    let words: Uint32Array;
    try {
      words = type.toStored(text) as Uint32Array;
    } catch {
      expect(direct, text).toBeUndefined();
      continue;
    }
    const bytes = new Uint8Array(words.buffer);
    const shown = decimalOfCell(String.fromCharCode(...bytes), scale);
    if (direct !== undefined && ++counts.written) expect(bytesOfCell(direct), text).toEqual(bytes);
    if (shown !== undefined && ++counts.read) expect(shown).toBe(type.fromStored(words));
  }
  expect(Math.min(counts.written, counts.read)).toBeGreaterThan(4000);
});
