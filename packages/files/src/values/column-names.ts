/** Matches the column names of a file with those of a table or a schema, which may differ in case. */
import { type RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { uncheckedBatch } from "@khonsu/core/internal";

/** More names would hide the rest of a message. */
const LISTED_MAX = 30;

/** Upper case comes first, since it is what makes "ß" and "SS" equal. */
function folded(name: string): string {
  return name.normalize().toUpperCase().toLowerCase();
}

/** The names that equal `name` except for their case. */
export function sameNames(names: readonly string[], name: string): string[] {
  const wanted = folded(name);
  return names.filter((each) => folded(each) === wanted);
}

/**
 * The found names in the spelling of the wanted ones. A name keeps its own spelling if several names of
 * either list differ from it only in case.
 */
export function matchNames(found: readonly string[], wanted: readonly string[]): readonly string[] {
  const exact = new Set(wanted);
  if (exact.size === 0 || found.every((name) => exact.has(name))) return found;
  const [ofFound, ofWanted] = [Map.groupBy(found, folded), Map.groupBy(exact, folded)];
  return found.map((name) => {
    const [rivals, candidates] = [ofFound.get(folded(name))!, ofWanted.get(folded(name))];
    return rivals.length === 1 && candidates?.length === 1 ? candidates[0]! : name;
  });
}

/** The rows with the names of `matchNames`. */
export function withMatchedNames(batch: RecordBatch, wanted: readonly string[]): RecordBatch {
  const { fields, metadata } = batch.schema;
  const names = matchNames(
    fields.map(({ name }) => name),
    wanted,
  );
  if (fields.every(({ name }, i) => name === names[i])) return batch;
  const renamed = fields.map((field, i) => field.clone({ name: names[i]! }));
  return uncheckedBatch(new Schema(renamed, metadata), batch.data.children, batch.numRows);
}

/**
 * Explains why `matchNames` has left a name that a wanted one resembles.
 *
 * @param owner what has the wanted names, such as "the schema"
 */
export function ambiguityIn(
  found: readonly string[],
  wanted: readonly string[],
  owner: string,
): string | undefined {
  const exact = new Set(wanted);
  for (const name of found.filter((each) => !exact.has(each))) {
    const candidates = sameNames(wanted, name);
    if (candidates.length === 0) continue;
    return candidates.length > 1
      ? `the column ${JSON.stringify(name)} is ambiguous, since ${owner} has ${listNames(candidates)}`
      : `the columns ${listNames(sameNames(found, name))} differ only in case, and ${owner} has one of them`;
  }
  return undefined;
}

function listNames(names: readonly string[]): string {
  const listed = names.slice(0, LISTED_MAX).map((name) => JSON.stringify(name));
  return listed.join(", ") + (names.length > LISTED_MAX ? ` and ${names.length - LISTED_MAX} more` : "");
}

/** Continues a message about a missing or unknown column. */
export function withColumns(message: string, found: readonly string[]): string {
  return found.length === 0 ? message : `${message}. The columns of the input are ${listNames(found)}`;
}
