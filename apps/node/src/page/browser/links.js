/** The addresses of the pages that show data. A name is only ever the value of a parameter. */
import { html } from "lit-html";

/**
 * @param {"tables" | "rows" | "jobs" | "log"} view
 * @param {Readonly<Record<string, string>>} [parameters]
 */
export function dataLink(view, parameters = {}) {
  return `/data/?${new URLSearchParams({ view, ...parameters })}`;
}

export function navigation() {
  return html`<nav aria-label="Pages">
    <a href="/">Status</a>
    <a href=${dataLink("tables")}>Tables</a>
    <a href=${dataLink("jobs")}>Jobs</a>
    <a href=${dataLink("log")}>Log</a>
  </nav>`;
}
