/** Times in microseconds, the unit of the engine. */
import { TimeUnit } from "@khonsu/core/apache-arrow";
import { EngineFault } from "./fault.ts";

const PER_UNIT = {
  [TimeUnit.SECOND]: 1_000_000n,
  [TimeUnit.MILLISECOND]: 1000n,
  [TimeUnit.MICROSECOND]: 1n,
};

/**
 * Nanoseconds are rounded down.
 *
 * @throws EngineFault if the time is outside the engine's range
 */
export function microsOf(value: bigint, unit: TimeUnit): bigint {
  if (unit === TimeUnit.NANOSECOND) return (value - (((value % 1000n) + 1000n) % 1000n)) / 1000n;
  const micros = value * PER_UNIT[unit];
  if (BigInt.asIntN(64, micros) === micros) return micros;
  throw new EngineFault({
    type: "Conversion",
    message: `A time is more than 292,000 years away: ${micros} µs`,
  });
}
