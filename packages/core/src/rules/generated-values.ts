/**
 * The cells of defaults other than sequences. The writer makes them, and a log holds only the results, so no
 * replica depends on this clock or these random numbers (TB-19).
 */
import { DataType, type Field } from "apache-arrow";
import { integerKey } from "../arrow/key-value.ts";
import { holdsText, uuidOfDigits } from "../arrow/text-types.ts";
import { byteString, type Cell } from "../cells/cell.ts";
import { cellOfConstant, measureOf, valueType } from "../engine/cells/constants.ts";
import type { ColumnDefault } from "../schema/rules.ts";

const DAY_MS = 86_400_000;

/** Undefined if the default does not suit the column. */
export function generatorOf(
  field: Field,
  by: Exclude<ColumnDefault, { kind: "sequence" }>,
): (() => Cell) | undefined {
  if (by.kind === "now") return clockOf(field);
  if (by.kind === "uuid") {
    const type = valueType(field);
    if (holdsText(field)) return () => uuidOfDigits(newUuid(by.version).toHex());
    const isBytes = DataType.isFixedSizeBinary(type) && type.byteWidth === UUID_BYTES;
    return isBytes ? () => byteString(newUuid(by.version), 0, UUID_BYTES) : undefined;
  }
  const cell = cellOfConstant(field, by.value);
  return cell === undefined ? undefined : () => cell;
}

function clockOf(field: Field): (() => Cell) | undefined {
  const measure = measureOf(field);
  if (measure?.kind !== "instant") return undefined;
  const { units } = measure;
  if (DataType.isDate(valueType(field))) return () => Math.floor(Date.now() / DAY_MS) * Number(units);
  if (units === BigInt(DAY_MS)) return () => Date.now();
  return () => integerKey((BigInt(Date.now()) * units) / BigInt(DAY_MS)) as Cell;
}

const UUID_BYTES = 16;
/** A call of the platform costs as much as an insert, so it serves many UUIDs. */
const random = new Uint8Array(256 * UUID_BYTES);
let used = random.length;
/** The milliseconds and the counter of the last UUID of version 7. */
let [lastMs, counter] = [0, 0];

/** RFC 9562. Those of version 7 count up within a millisecond, so that they increase in one process. */
function newUuid(version: 4 | 7): Uint8Array {
  if (used === random.length) {
    (
      globalThis as unknown as { crypto: { getRandomValues(bytes: Uint8Array): void } }
    ).crypto.getRandomValues(random);
    used = 0;
  }
  const bytes = random.subarray(used, used + UUID_BYTES);
  used += UUID_BYTES;
  if (version === 7) {
    const now = Date.now();
    if (now > lastMs || ++counter === 4096) [lastMs, counter] = [Math.max(now, lastMs + 1), 0];
    for (let i = 0; i < 6; i++) bytes[i] = Math.floor(lastMs / 256 ** (5 - i)) % 256;
    [bytes[6], bytes[7]] = [counter >>> 8, counter & 255];
  }
  bytes[6] = (version << 4) | (bytes[6]! & 15);
  bytes[8] = 128 | (bytes[8]! & 63);
  return bytes;
}
