/** An app whose functions use all rows of a table at once. */
import { AppError, app } from "@khonsu/app";
import { rowType } from "@khonsu/core";
import { codeOf } from "@khonsu/core/errors";
import { Int32 } from "apache-arrow";

export const Point = rowType({ id: new Int32(), x: new Int32() }, { key: "id" });

const { query, mutation, define } = app({ tables: { points: Point } });

/** Only an `AppError` reaches the caller. */
async function withCode<T>(run: () => T): Promise<Awaited<T>> {
  try {
    return await run();
  } catch (error) {
    throw new AppError(String(codeOf(error)).replace("KHONSU_", ""));
  }
}

export default define({
  clear: mutation({ access: "public", run: ({ tables }) => withCode(() => tables.points.deleteRange({})) }),
  list: query({ access: "public", run: ({ tables }) => withCode(() => tables.points.page()) }),
});
