/** All that a page can import to call an app. `page-size.test.ts` bundles it. */
export * from "@khonsu/app/client";
export { useMutation, usePages, useQuery } from "../src/index.ts";
