/** AP-45: an app that runs on the restored store starts its jobs at once, so their data has to be there. */
import { isJobTable } from "@khonsu/core/internal";
import { type BackupValue, skipValue } from "./backup-values.ts";

/**
 * The values of a backup, with the job tables at the end.
 *
 * @param read begins at the start of the backup. It is called again only if there is a job table.
 * @internal
 */
export async function* jobTablesLast(
  read: (isFirstPass: boolean) => AsyncIterable<BackupValue>,
): AsyncGenerator<BackupValue, void, undefined> {
  for (const isFirstPass of [true, false]) {
    let hasSkipped = false;
    for await (const value of read(isFirstPass)) {
      if (isJobTable(value.key) !== isFirstPass) yield value;
      else {
        hasSkipped = true;
        await skipValue(value);
      }
    }
    if (!hasSkipped) return;
  }
}
