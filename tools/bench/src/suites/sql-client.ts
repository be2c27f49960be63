/** The memory of `khonsu sql` for an aggregate over a large table on a node. */
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePorts } from "../../../../apps/node/src/launcher/free-ports.ts";
import type { Detail } from "../report/row.ts";
import { runCommand, startNode } from "./load.ts";

export async function clientMemory(rows: number): Promise<Detail> {
  const directory = await mkdtemp(join(tmpdir(), "khonsu-bench-sql-"));
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  const node = await startNode(directory, address);
  try {
    const columns =
      "range as id, 'city ' || range % 8 as city, range::double / 10 as km, 'trip ' || range as note";
    await runCommand(
      directory,
      address,
      "sql",
      `create table trips as select ${columns} from range(${rows})`,
    );
    const { peakBytes } = await runCommand(
      directory,
      address,
      "sql",
      "select city, avg(km) from trips group by city",
    );
    return {
      case: `aggregate on a node, ${rows.toLocaleString("en")} rows`,
      subject: "khonsu sql",
      "client peak MB": Math.round(peakBytes / 1e6),
    };
  } finally {
    if (node.kill("SIGKILL")) await once(node, "exit");
    await rm(directory, { recursive: true, force: true });
  }
}
