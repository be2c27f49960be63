/** Damages bytes at random, in ways that parsers often mishandle. */

/** Returns a whole number from 0 to `below` - 1. */
export type Random = (below: number) => number;

const TOKENS = [
  '"',
  '""',
  '\\"',
  "\\",
  "\\u12",
  "\\x",
  ",",
  ";",
  "\t",
  "\r",
  "\n",
  "\0",
  "{",
  "}",
  "[",
  "]",
  ":",
]
  .concat([
    "1e999999",
    "-",
    ".",
    "1,5",
    "1.000",
    "9".repeat(40),
    "[".repeat(300),
    "null",
    "\ufeff",
    "é",
    "sep=\n",
  ])
  .map((token) => Buffer.from(token));
const NUMBERS = [0, 1, 8, 0x7f, 0xffff, 0x100_0000, 0x7fff_fff0, 0x7fff_ffff, 0x8000_0000, 0xffff_ffff];

export function seeded(seed: number): Random {
  let state = seed >>> 0;
  return (below) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    const mixed = Math.imul(state ^ (state >>> 15), 0x2c1b_3c6d) >>> 0;
    return Math.floor((mixed / 2 ** 32) * below);
  };
}

/** Makes one to three changes. @param isText whether changes may move the bytes that follow them */
export function mutate(original: Uint8Array, random: Random, isText: boolean): Buffer {
  let bytes = Buffer.from(original);
  for (let changes = 1 + random(3); changes > 0 && bytes.length > 4; changes--) {
    const at = random(bytes.length - 4);
    const [before, after] = [bytes.subarray(0, at), bytes.subarray(at)];
    const kind = random(isText ? 20 : 10);
    if (kind < 3) bytes[at]! ^= 1 << random(8);
    else if (kind < 6) bytes[at] = random(256);
    else if (kind < 9) bytes.writeUInt32LE(NUMBERS[random(NUMBERS.length)]!, at - (at % 4));
    else if (kind < 10) bytes = before;
    else if (kind < 16) bytes = Buffer.concat([before, TOKENS[random(TOKENS.length)]!, after]);
    else if (kind < 18) bytes = Buffer.concat([before, after.subarray(1 + random(20))]);
    else bytes = Buffer.concat([before, after.subarray(0, random(60)), after]);
  }
  return bytes;
}
