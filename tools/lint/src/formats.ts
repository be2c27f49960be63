/**
 * Reads the versions of the stored formats and protocols from the source, and the table of them from the page
 * on upgrading. Most of these constants are private to their modules, so they are read as text.
 */

/** A line of code in a published package. */
export interface SourceLine {
  /** The path from the root of the repository. */
  readonly file: string;
  readonly text: string;
}

/** The lines that match `pattern` in the files whose paths contain `path`. */
type Declarations = readonly [path: string, pattern: RegExp];

const ANYWHERE = "";
const NUMBER = /const \w*FORMAT\w* = (\d+);/;
const RECORDS = "cluster/src/values/row-list.ts";
const FEATURE_VERSION = "feature version";
const systemTable = (name: string): Declarations => [ANYWHERE, new RegExp(`khonsu\\.${name}\\.v(\\d+)`)];

/**
 * By the name of their row in the table. The version is the highest number that a pattern captures. It is 1
 * for a record that has only a mark, and the feature version where the source says `LATEST_VERSION`.
 */
const FORMATS: Readonly<Record<string, readonly Declarations[]>> = {
  store: [["storage-level/src/format.ts", /const \w*VERSION = .*\b(\d+)/]],
  "write-ahead log": [["storage-level/src/journal/", /const RECORD_FORMATS\b.*\b(\d+): RECORD_V/]],
  definition: [["core/src/table/definition.ts", NUMBER]],
  backup: [["cluster/src/backup/", NUMBER]],
  "change record": [
    ["core/src/engine/change-record.ts", NUMBER],
    [RECORDS, /const MARK = Uint8Array.of\(0x4b, 0x52, 0x45, 0x43\)/],
  ],
  "short record": [[RECORDS, /0x4b, 0x52, 0x45, 0x53/]],
  "partial record": [[RECORDS, /0x4b, 0x52, 0x45, 0x50/]],
  "nested record": [[RECORDS, /0x4b, 0x52, 0x45, 0x(?:4e|51)/]],
  [FEATURE_VERSION]: [["cluster/src/shard/feature-versions.ts", /const \w+_VERSION = (\d+);/]],
  checkpoint: [["cluster/src/wire/checkpoint-codec.ts", /const \w*FORMAT = (\d+|LATEST_VERSION);/]],
  "node log": [["storage-level/src/acceptor/", /const \w*LOG_FORMAT\b.* version: (\d+)/]],
  "node log's file `EXTENT`": [["storage-level/src/acceptor/", /"KE(\d\d)"/]],
  "node log's file `CUT`": [["storage-level/src/acceptor/cut-groups.ts", /const \w*VERSION = (\d+);/]],
  "node record": [["cluster/src/directory/membership/node-record.ts", NUMBER]],
  "etcd log": [["consensus-etcd/src/", NUMBER]],
  "node protocol": [["transport-connect/src/peers/", /const \w+_PROTOCOL\b.*\b(?:min|max): (\d+)/]],
  "client protocol": [["transport-connect/src/clients/protocol.ts", /const \w*VERSION\w* = (\d+);/]],
  "client's WebSocket": [[ANYWHERE, /"khonsu\.session\.v(\d+)"/]],
  status: [["apps/node/src/", /\bformat: (\d+)/]],
  "handle between threads": [[ANYWHERE, /"khonsu\/threads\/(\d+)"/]],
  "app's WebSocket": [[ANYWHERE, /"\/app\/socket\.v(\d+)"/]],
  "items on that WebSocket": [["app/src/connection/", /const HELLO\w* = "p[io]ng (\d+)"/]],
  "forwarded calls": [[ANYWHERE, /"app\.v(\d+)"/]],
  "`khonsu.calls`": [systemTable("calls")],
  "`khonsu.routes`": [systemTable("routes")],
  "`khonsu.migrations`": [systemTable("migrations")],
  "`khonsu.deployment`": [systemTable("deployment")],
  "`khonsu.jobs`": [systemTable("jobs")],
  "rows of that table": [["app/src/jobs/", NUMBER]],
  "`khonsu.scheduler`": [systemTable("scheduler")],
  "`khonsu.sequences`": [systemTable("sequences")],
  "`khonsu.ranges`": [systemTable("ranges")],
  "history of the test kit": [["testkit/src/history/", /const HISTORY_VERSION = (\d+);/]],
};

/** How the source declares a format. A line of this kind has to belong to a row, or to `WITHOUT_ROW`. */
const DECLARATIONS: readonly RegExp[] = [
  /\bconst (\w+_)?(FORMATS?|VERSION|PROTOCOL|HELLO)(_\w+)?\b[^=]*= .*\b\d/,
  /\bformat(: | = )\d/,
  /["`][\w./]+\.v[\d$][^.]*["`]/,
  /Uint8Array\.of\(0x4b|"K[A-Z]\d\d"/,
];

const WITHOUT_ROW: readonly Declarations[] = [
  // These marks are covered by the feature version, or by that of the write-ahead log or the store.
  ["cluster/src/shard/values/table-chunks.ts", /const (CHANGE|DEFINITION|MERGE|TABLE)_MARK /],
  ["storage-level/src/journal/journal-file.ts", /"KJ01"/],
  ["storage-level/src/key-codec.ts", /^format: 1,/],
  // A release builds the indexes that were stored with another version, so this one needs no migration.
  ["core/src/engine/image/index-image.ts", /const INDEX_VERSION /],
  // These declare no format of Khonsu, despite their names.
  [ANYWHERE, /const (BY_VERSION|FIRST_VERSION|TAG|V8_VERSION|VERSION_5|VERSION_BYTES)\b/],
];

const isAmong = ({ file, text }: SourceLine, all: readonly Declarations[]): boolean =>
  all.some(([path, pattern]) => file.includes(path) && pattern.test(text));

/** The highest version of each format that the source declares. A format that it lacks is left out. */
export function formatsInSource(lines: readonly SourceLine[]): Record<string, number> {
  const versionsOf = (name: string): number[] =>
    FORMATS[name]!.flatMap(([path, pattern]) =>
      lines.flatMap(({ file, text }) => {
        const match = file.includes(path) ? pattern.exec(text) : null;
        if (match === null) return [];
        return match[1] === "LATEST_VERSION" ? versionsOf(FEATURE_VERSION) : [Number(match[1] ?? 1)];
      }),
    );
  return Object.fromEntries(
    Object.keys(FORMATS).flatMap((name) => {
      const versions = versionsOf(name);
      return versions.length === 0 ? [] : [[name, Math.max(...versions)]];
    }),
  );
}

/** The lines that seem to declare a format which has no row. */
export function unlistedFormats(lines: readonly SourceLine[]): SourceLine[] {
  const known = [...Object.values(FORMATS).flat(), ...WITHOUT_ROW];
  return lines.filter((line) => DECLARATIONS.some((kind) => kind.test(line.text)) && !isAmong(line, known));
}

/** The last column of the table of formats, without its empty cells. */
export function latestRelease(page: string): { version: string; formats: Record<string, number> } {
  const table = /^## Formats\n.*?^(\|.*?)\n\n/ms.exec(page)?.[1];
  if (table === undefined) throw new Error('The page has no table under "## Formats"');
  const [head, , ...rows] = table.split("\n").map((row) => row.split("|").map((cell) => cell.trim()));
  const filled = rows.filter((cells) => cells.at(-2) !== "");
  return {
    version: head!.at(-2)!,
    formats: Object.fromEntries(filled.map((cells) => [cells[1], Number(cells.at(-2))])),
  };
}
