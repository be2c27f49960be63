/** Renders the node's data. Stored text enters the page only through bindings, which keep it text. */
import { html } from "lit-html";
import { bytes, count, duration, plural } from "./format.js";
import { dataLink } from "./links.js";
import { cell, table } from "./tables.js";

/**
 * @param {import("../data/table-views.ts").TablesView} view
 * @param {URLSearchParams} query
 */
export function tablesView({ omitted, tables }, query) {
  const rows = tables.map(
    (each) => html`<tr role="row">
      <th role="rowheader" scope="row"><a href=${dataLink("rows", { table: each.name })}>${each.name}</a></th>
      ${cell("Rows", count(each.rows), "number")} ${cell("Size", bytes(each.bytes), "number")}
    </tr>`,
  );
  const list = table("stored", "Table of the declared tables", [
    ["Name"],
    ["Rows", "number"],
    ["Size", "number"],
  ]);
  return html`<section class="card" aria-label="Declared tables">
    ${form({ view: "tables" }, field("Names that begin with", "prefix", query.get("prefix")), "Filter")}
    ${form({ view: "rows" }, field("Any other key", "table", ""), "Open")}
    ${omitted > 0 ? html`<p class="note">${plural(omitted, "further table")} not shown.</p>` : ""}
    ${rows.length === 0 ? html`<p class="empty">There are no such declared tables.</p>` : list(rows)}
  </section>`;
}

/**
 * @param {import("../data/table-views.ts").RowsView} view
 * @param {URLSearchParams} query
 */
export function rowsView({ columns, cursor, indexes, rows }, query) {
  const name = query.get("table") ?? "";
  const index = indexes.find((each) => each.name === (query.get("index") ?? ""));
  const next = new URLSearchParams(query);
  next.set("after", cursor ?? "");
  const orders = indexes.map(
    (each) =>
      html`<a href=${dataLink("rows", { table: name, index: each.name })} aria-current=${each === index ? "true" : "false"}>${each.name || "primary key"} (${each.on.join(", ")})</a>`,
  );
  const bounds = html`${index?.on.map((column, i) => field(`From ${column}`, "from", query.getAll("from")[i]))}
    <label><input type="checkbox" name="reverse" .checked=${query.has("reverse")} /> descending</label>`;
  const heads = columns.map(
    ({ name, type }) => /** @type {const} */ ([html`${name} <span class="type">${type}</span>`]),
  );
  const body = rows.map(
    (row) =>
      html`<tr role="row">${row.map((value, i) => cell(columns[i]?.name ?? "", value ?? html`<i class="faint">null</i>`, "text"))}</tr>`,
  );
  return html`<section class="card" aria-label="Rows">
      ${
        index === undefined
          ? ""
          : html`<nav aria-label="Order">Order by ${orders}</nav>
            ${form({ view: "rows", table: name, index: index.name }, bounds, "Show")}`
      }
      ${rows.length === 0 ? html`<p class="empty">There are no rows here.</p>` : table("rows", "Table of rows", heads)(body)}
    </section>
    ${cursor === undefined ? "" : html`<nav aria-label="Pages of rows"><a rel="next" href=${`/data/?${next}`}>Next page</a></nav>`}`;
}

/**
 * @param {import("../data/jobs-view.ts").JobsView} view
 * @param {URLSearchParams} query
 */
export function jobsView({ jobs, now, omitted }, query) {
  const numbers = ["Waiting", "Due", "Failed"].map((title) => /** @type {const} */ ([title, "number"]));
  const list = table("jobs", "Table of jobs", [
    ["Function"],
    ["Route"],
    ...numbers,
    ["Next"],
    ["Its last error"],
  ]);
  const rows = jobs.map((each) => {
    const waiting = dataLink("rows", { table: each.table, index: "byDue", from: each.function });
    const failed = dataLink("rows", { table: each.table, from: each.failedFrom });
    const leftMs = (each.nextAt ?? now) - now;
    return html`<tr role="row">
      <th role="rowheader" scope="row"><a href=${dataLink("log", { function: each.function })}>${each.function}</a></th>
      ${cell("Route", each.route, "long")}
      ${cell("Waiting", each.waiting === 0 ? "0" : html`<a href=${waiting}>${count(each.waiting)}</a>`, "number")}
      ${cell("Due", count(each.due), "number")}
      ${cell("Failed", each.failed === 0 ? "0" : html`<a href=${failed}>${count(each.failed)}</a>`, "number")}
      ${cell("Next", each.nextAt === null ? "–" : leftMs > 0 ? `in ${duration(leftMs)}` : `${duration(-leftMs)} ago`)}
      ${cell("Its last error", each.error ?? "–", "text")}
    </tr>`;
  });
  return html`<section class="card" aria-label="Jobs">
    ${form({ view: "jobs" }, field("Routes that begin with", "prefix", query.get("prefix")), "Filter")}
    ${omitted > 0 ? html`<p class="note">${plural(omitted, "further route")} not shown.</p>` : ""}
    ${rows.length === 0 ? html`<p class="empty">There are no jobs.</p>` : list(rows)}
  </section>`;
}

/**
 * @param {import("../../app/recent-lines.ts").AppLogView} view
 * @param {URLSearchParams} query
 */
export function logView({ lines, refusal }, query) {
  const list = table("log", "Table of log lines", [
    ["Time"],
    ["Level"],
    ["Function"],
    ["User"],
    ["Id"],
    ["Text"],
  ]);
  const rows = lines.map(
    (each) => html`<tr role="row">
      <th role="rowheader" scope="row">${new Date(each.at).toISOString()}</th>
      ${cell("Level", each.level, each.level === "failure" ? "bad" : "")}
      ${cell("Function", each.function === undefined ? "–" : html`<a href=${dataLink("log", { function: each.function })}>${each.function}</a>`)}
      ${cell("User", each.user ?? "–", "long")} ${cell("Id", each.id ?? "–", "long")}
      ${cell("Text", each.text, "text wide")}
    </tr>`,
  );
  return html`${refusal === undefined ? "" : html`<section class="banner warn refusal"><h2>The last deployment was refused</h2><p>${refusal}</p></section>`}
    <section class="card" aria-label="Log">
      ${form({ view: "log" }, field("Function", "function", query.get("function")), "Filter")}
      <p class="note">These are the lines of this node, newest first. A function runs on the leader of its route's shard, so look at the other nodes too.</p>
      ${rows.length === 0 ? html`<p class="empty">There are no lines.</p>` : list(rows)}
    </section>`;
}

/**
 * @param {string} label
 * @param {string} name
 * @param {string | null | undefined} value
 */
function field(label, name, value) {
  return html`<label>${label} <input name=${name} .value=${value ?? ""} /></label>`;
}

/**
 * The page's policy lets no form be sent, so a script loads the next page.
 *
 * @param {Readonly<Record<string, string>>} fixed
 * @param {unknown} fields
 * @param {string} action
 */
function form(fixed, fields, action) {
  /** @param {SubmitEvent} event */
  const submit = (event) => {
    event.preventDefault();
    const given = [...new FormData(/** @type {HTMLFormElement} */ (event.target))];
    const parameters = new URLSearchParams(fixed);
    // An empty field counts only if a later one of its name has a value.
    for (const [i, [name, value]] of given.entries())
      if (given.slice(i).some((later) => later[0] === name && later[1] !== ""))
        parameters.append(name, String(value));
    location.assign(`/data/?${parameters}`);
  };
  return html`<form @submit=${submit}>${fields} <button class="pill none">${action}</button></form>`;
}
