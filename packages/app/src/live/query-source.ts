/** A version of an app on its store, as its subscriptions see it. */
import type { App } from "../definition.ts";
import type { AppStore } from "../execution/call.ts";
import type { Environment } from "../execution/environment.ts";

export class QuerySource {
  readonly app: App;
  readonly store: AppStore;
  readonly environment: Environment;
  /** Each running query adds the function that ends it. */
  readonly onClose = new Set<() => void>();
  /** Called whenever the query of a subscription runs. */
  onRun: ((name: string) => void) | undefined = undefined;
  isClosed = false;

  constructor(app: App, store: AppStore, environment: Environment) {
    this.app = app;
    this.store = store;
    this.environment = environment;
  }

  close(): void {
    this.isClosed = true;
    for (const end of this.onClose) end();
  }
}
