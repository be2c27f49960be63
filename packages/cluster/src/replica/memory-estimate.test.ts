/** TX-54 for tables in which a few rows are far larger than the others. */
import { rowType } from "@khonsu/core";
import { defineOf, encodeTableChange } from "@khonsu/core/tables";
import { Field, Int32, List, Utf8 } from "apache-arrow";
import { expect, test } from "vitest";
import { change, merge, put, range, TableLog, writeOf } from "../../test/table-log.ts";
import { LATEST_VERSION } from "../shard/feature-versions.ts";
import { estimateMemory } from "./memory-estimate.ts";

const [LARGE, SMALL] = [range(0, 10), range(10, 20)];
const declaration = { kind: "merge", steps: [encodeTableChange(defineOf({ key: "id" }))] } as never;

test.each([
  ["texts", new Utf8(), (text: string) => text],
  ["lists", new List(new Field("item", new Utf8())), (text: string) => [text]],
])("a change of large %s is charged for their old values", (_, type, cellOf) => {
  const Page = rowType({ id: new Int32(), body: type }, { key: "id" });
  const pages = (ids: number[], length = 0) =>
    Page.toBatch(ids.map((id) => ({ id, body: cellOf(id < 10 ? "x".repeat(length) : "") })));
  for (const first of [declaration, change(pages([30]))]) {
    const log = new TableLog(LATEST_VERSION, { supportsTables: true });
    log.commit(put(pages(range(0, 10_000), 500_000)));
    log.commit(first);
    const heapsOf = (ids: number[]) =>
      [change(undefined, ids), change(pages(ids)), merge(pages(ids), "id")].map((operation) =>
        Math.floor(
          (estimateMemory({ writes: [writeOf(operation)] } as never, false, log as never)?.heapBytes ?? 0) /
            1e6,
        ),
      );
    expect(heapsOf(LARGE)).toEqual([5, 5, 5]);
    expect(heapsOf(SMALL)).toEqual([0, 0, 0]);
  }
});
