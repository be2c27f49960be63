/** The functions of an app for a caller in the same process. Values are copied as over a network. */
import type { Caller } from "../admission.ts";
import { type Api, type AppType, apiOf } from "../api.ts";
import type { QuerySource } from "./query-source.ts";
import { Subscription } from "./subscription.ts";
import { Subscriptions } from "./subscriptions.ts";

export function localApi<A extends AppType>(
  source: QuerySource,
  caller: Caller,
  respond: (name: string, args: string | undefined) => Promise<string>,
): Api<A> {
  const subscriptions = new Subscriptions<object>(source.environment.runtime);
  let startedCount = 0;
  return apiOf({
    async call(name, args) {
      const reply = await respond(name, args);
      if (subscriptions.size === 0 || source.app.functions[name]?.kind !== "mutation") return reply;
      // A list of pages replaces its subscription when it splits a page.
      for (let known = -1; known < startedCount; await subscriptions.catchUp()) known = startedCount;
      return reply;
    },
    watch(request, listener) {
      const subscription = new Subscription(source, caller, request, listener);
      subscriptions.set(request, subscription);
      subscription.start();
      startedCount++;
      return () => {
        subscriptions.delete(request);
        subscription.stop();
      };
    },
  });
}
