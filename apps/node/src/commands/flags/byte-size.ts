/** Reads a size such as "2GiB" or "500 MB" from the command line. */
import { InvalidArgumentError } from "commander";

/** A smaller limit would split every shard. Most likely the user has omitted the unit. */
const BYTES_MIN = 2 ** 16;
const BYTES_MAX = 2 ** 50;

/** KiB, MiB, GiB and TiB are powers of 1,024, and kB, MB, GB and TB of 1,000. The B may be omitted. */
export function byteSize(text: string): number {
  const [, number, prefix = " ", binary] =
    /^(\d+(?:\.\d+)?) ?(?:([kmgt])(i)?)?b?$/.exec(text.trim().toLowerCase()) ?? [];
  const bytes = Math.round(Number(number) * (binary ? 1024 : 1000) ** " kmgt".indexOf(prefix));
  if (bytes >= BYTES_MIN && bytes <= BYTES_MAX) return bytes;
  throw new InvalidArgumentError("Expected a size from 64KiB to 1024TiB, such as 2GiB or 500MB.");
}
