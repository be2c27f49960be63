/** Parses TRUNCATE, which the engine would run as a DELETE. */
import { isName } from "../text/clauses.ts";
import type { Definition } from "./definition.ts";
import type { TokenReader } from "./token-reader.ts";

/** Reads what follows the first word. */
export function parseTruncate(reader: TokenReader): Definition {
  reader.take("table");
  const tables = reader.list(() => {
    // No table inherits from another, so ONLY and * change nothing.
    if (isName(reader.peek(1))) reader.take("only");
    const table = reader.path();
    reader.take("*");
    return table;
  });
  if (reader.sees("restart identity"))
    throw reader.refused(
      "RESTART IDENTITY",
      "Follow TRUNCATE with ALTER TABLE … ALTER COLUMN … RESTART WITH 1.",
    );
  reader.take("continue identity");
  const cascades = reader.take("cascade");
  if (!cascades) reader.take("restrict");
  return { kind: "truncate", tables, cascades };
}
