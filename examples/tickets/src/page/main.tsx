/** Signs in and out. Each user gets a new client, so that nothing of the previous one stays on the page. */
import { type ReactNode, StrictMode, useMemo, useState } from "react";
import { createRoot } from "react-dom/client";
import { connect } from "./connect.ts";
import { MyTickets } from "./my-tickets.tsx";
import { Shows } from "./shows.tsx";

function Page(): ReactNode {
  const [name, setName] = useState(sessionStorage.getItem("name") ?? undefined);
  // A client that is no longer used closes its connection.
  const api = useMemo(() => connect(name), [name]);
  const signIn = (form: FormData) => {
    sessionStorage.setItem("name", String(form.get("name")));
    setName(String(form.get("name")));
  };
  const signOut = () => {
    sessionStorage.removeItem("name");
    setName(undefined);
  };
  return (
    <main key={name}>
      <header>
        <h1>Tickets</h1>
        {name === undefined ? (
          <form action={signIn}>
            <input name="name" aria-label="Your name" placeholder="Your name" maxLength={40} required />
            <button type="submit">Sign in</button>
          </form>
        ) : (
          <form action={signOut}>
            {name} <button type="submit">Sign out</button>
          </form>
        )}
      </header>
      <Shows api={api} isSignedIn={name !== undefined} />
      {name !== undefined && <MyTickets api={api} />}
    </main>
  );
}

createRoot(document.querySelector("#root")!).render(
  <StrictMode>
    <Page />
  </StrictMode>,
);
