/** Tests which shard owns a key after key migrations, against a list of every boundary. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { KeyMigration, Span } from "./key-layout.ts";
import { KeyMap } from "./key-map.ts";
import { isWithin, SpanTable } from "./span-table.ts";

/** Boundaries on a coarse grid, so that migrations share boundaries. */
const GRID = 24;
const ENDS = Array.from({ length: GRID + 1 }, (_, index) => (index * 2 ** 32) / GRID).map(Math.ceil);

const spans: fc.Arbitrary<Span[]> = fc
  .uniqueArray(fc.nat({ max: GRID }), { minLength: 2, maxLength: 6 })
  .map((cuts) => cuts.sort((a, b) => a - b).slice(0, cuts.length - (cuts.length % 2)))
  .map((cuts) =>
    cuts.flatMap((cut, at) => (at % 2 === 0 ? [{ from: ENDS[cut]!, to: ENDS[cuts[at + 1]!]! }] : [])),
  );

const migrations: fc.Arbitrary<KeyMigration[]> = fc
  .array(fc.record({ spans, target: fc.nat({ max: 5 }) }), { maxLength: 6 })
  .map((items) => items.map((item, index) => ({ ...item, number: index + 1, source: 9 })));

test("the last migration of a hash determines its owner, and spans agree with single hashes", async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 5 }), migrations, spans, (shardCount, all, asked) => {
      const table = new SpanTable({ shardCount, migrations: all });
      const owners = table.ownersOf(asked);
      for (const end of ENDS) {
        for (const hash of [end - 1, end, end + 1].filter((each) => each >= 0 && each < 2 ** 32)) {
          const last = all.findLast((migration) => isWithin(migration.spans, hash));
          const expected = last?.target ?? Math.floor((hash * shardCount) / 2 ** 32);
          expect(table.ownerOf(hash)).toBe(expected);
          const named = [...owners].filter(([, parts]) => isWithin(parts, hash)).map(([owner]) => owner);
          expect(named).toEqual(isWithin(asked, hash) ? [expected] : []);
        }
      }
    }),
    { numRuns: 200 },
  );
});

test("a map with a migration assigns the moved keys to the target shard and leaves the others", () => {
  const migration = { number: 1, source: 0, target: 1, spans: [{ from: 2 ** 31, to: 2 ** 32 }] };
  const before = new KeyMap({ shardCount: 1 });
  const after = new KeyMap({ shardCount: 1, migrations: [migration] });
  const keys = Array.from({ length: 100 }, (_, index) => `key/${index}`);
  expect(keys.map((key) => after.shardOf(key))).toEqual(
    keys.map((key) => (before.hashOf(key) < 2 ** 31 ? 0 : 1)),
  );
  expect([after.shards, after.epochOf(0), after.epochOf(1), after.epochOf(2)]).toEqual([[0, 1], 1, 1, 0]);
  expect(after.spansOf(1)).toEqual(migration.spans);
  expect(before.spansOf(0)).toEqual([{ from: 0, to: 2 ** 32 }]);
});
