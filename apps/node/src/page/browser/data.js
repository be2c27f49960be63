/**
 * Shows the tables, a page of rows, the jobs or the log, as the query of the page's address says. It asks the
 * node once, so every link and form loads the page anew, and the browser's history pages backwards.
 */
import { html, render } from "lit-html";
import { jobsView, logView, rowsView, tablesView } from "./data-views.js";
import { navigation } from "./links.js";

const query = new URLSearchParams(location.search);
const VIEWS = { tables: tablesView, rows: rowsView, jobs: jobsView, log: logView };
const TITLES = { tables: "Tables", rows: query.get("table"), jobs: "Jobs", log: "Log" };

const wanted = query.get("view") ?? "";
const name = /** @type {keyof typeof VIEWS} */ (Object.hasOwn(VIEWS, wanted) ? wanted : "tables");
const app = /** @type {HTMLElement} */ (document.querySelector("#app"));

async function content() {
  // An address with a password in it cannot be fetched, and the origin has none.
  const response = await fetch(`${location.origin}/data/${name}.json?${query}`, { cache: "no-store" });
  if (response.ok) return VIEWS[name](await response.json(), query);
  const isJson = response.headers.get("content-type") === "application/json";
  throw new Error(isJson ? (await response.json()).message : await response.text());
}

const shown = await content().catch((error) => html`<p class="banner bad" role="alert">${error.message}</p>`);
document.title = `${TITLES[name]} · Khonsu`;
app.replaceChildren();
app.ariaBusy = "false";
render(
  html`<header>
      <img src="/page/icon.svg" alt="" width="40" height="40" />
      <div class="title"><h1>${TITLES[name]}</h1></div>
      ${navigation()}
    </header>
    ${shown}`,
  app,
);
