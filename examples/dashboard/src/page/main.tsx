/** Opens the store once, outside React, and renders the dashboard on it. */
import { type ReactNode, StrictMode } from "react";
import { createRoot } from "react-dom/client";
import { Dashboard } from "./dashboard.tsx";
import { openStore } from "./open-store.ts";

const kind = new URLSearchParams(location.search).get("store") === "node" ? "node" : "local";
const root = createRoot(document.querySelector("#root")!);

function show(content: ReactNode): void {
  root.render(
    <StrictMode>
      <header>
        <h1>Departures</h1>
        <nav aria-label="Where the data is stored">
          <a href="?store=local" aria-current={kind === "local" || undefined}>
            In this browser
          </a>
          <a href="?store=node" aria-current={kind === "node" || undefined}>
            On the node
          </a>
        </nav>
      </header>
      {content}
    </StrictMode>,
  );
}

show(<p role="status">Opening the store</p>);
openStore(kind, () =>
  show(<p role="status">Another tab has this store open. Close it to continue here.</p>),
).then(
  (db) => show(<Dashboard db={db} />),
  (error: Error) => show(<p role="alert">{error.message}</p>),
);
