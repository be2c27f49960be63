/**
 * Serves the data of the status page below `/data/`: the declared tables, a page of rows, the jobs, and the
 * app's recent log. It only reads. `http-routes.ts` has checked the token.
 */
import type { TransactionContext } from "@khonsu/core";
import { codeOf, messageOf } from "@khonsu/core/errors";
import type { NodeResponse } from "@khonsu/transport-connect/internal";
import type { AppLogView } from "../../app/recent-lines.ts";
import { type DATA_PATHS, type HttpRoute, respond } from "../../node/http/http-routes.ts";

export interface DataRouteOptions {
  /** Runs the body in a read-only transaction. */
  readonly read: <R>(body: (tx: TransactionContext) => Promise<R>) => Promise<R>;
  /** Undefined if the node has no app. */
  readonly appLog: () => AppLogView | undefined;
}

/** The requests that are served at a time. */
const OPEN_MAX = 8;
const STATUS_BY_CODE: Readonly<Record<string, number>> = {
  KHONSU_KEY_ABSENT: 404,
  KHONSU_INVALID_KEY: 400,
  KHONSU_INVALID_OPTION: 400,
  KHONSU_INVALID_RANGE: 400,
};

export function dataRoute({ appLog, read }: DataRouteOptions): HttpRoute {
  // A node starts faster without the modules that read rows and jobs.
  const views: Readonly<Record<(typeof DATA_PATHS)[number], (query: URLSearchParams) => Promise<unknown>>> = {
    "/data/tables.json": async (query) => {
      const { declaredTables } = await import("./table-views.ts");
      return read((tx) => declaredTables(tx, query.get("prefix") ?? ""));
    },
    "/data/rows.json": async (query) => {
      const { pageOfRows } = await import("./table-views.ts");
      return read((tx) => pageOfRows(tx, query));
    },
    "/data/jobs.json": async (query) => {
      const { jobsView } = await import("./jobs-view.ts");
      return read((tx) => jobsView(tx, query.get("prefix") ?? "", Date.now()));
    },
    "/data/log.json": async (query) => {
      const { lines = [], refusal } = appLog() ?? {};
      const name = query.get("function");
      return { refusal, lines: name ? lines.filter((line) => line.function === name) : lines };
    },
  };
  let openCount = 0;
  return (path, request, response) => {
    if (!Object.hasOwn(views, path)) return false;
    if (openCount >= OPEN_MAX) {
      respondWith(response, 503, { code: "KHONSU_OVERLOADED", message: "Too many pages are being read" });
      return true;
    }
    openCount++;
    views[path as keyof typeof views](new URLSearchParams(request.url!.slice(path.length)))
      .then(
        (view) => respondWith(response, 200, view),
        (error: unknown) => {
          const code = codeOf(error);
          respondWith(response, STATUS_BY_CODE[code ?? ""] ?? 503, { code, message: messageOf(error) });
        },
      )
      .catch(() => response.destroy())
      .finally(() => openCount--);
    return true;
  };
}

function respondWith(response: NodeResponse, status: number, body: unknown): void {
  // Stored text must not become a page or a script, whatever it looks like.
  response.setHeader("x-content-type-options", "nosniff");
  respond(response, status, "application/json", `${JSON.stringify(body)}\n`);
}
