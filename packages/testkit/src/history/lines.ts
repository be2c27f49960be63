// Splits a text that arrives in chunks into numbered lines, without holding the whole text in memory.

export interface Line {
  readonly text: string;
  /** From 1. */
  readonly number: number;
}

/** The lines of a text in chunks, as one array for each chunk. The last line may lack its newline. */
export async function* linesOf(chunks: AsyncIterable<string> | Iterable<string>): AsyncGenerator<Line[]> {
  let number = 0;
  let rest = "";
  for await (const chunk of chunks) {
    const parts = (rest + chunk).split("\n");
    rest = parts.pop()!;
    yield parts.map((text) => ({ text, number: ++number }));
  }
  if (rest !== "") yield [{ text: rest, number: number + 1 }];
}
