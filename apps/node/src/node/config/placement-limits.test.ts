/**
 * The configuration file has the same defaults and limits for shards and replicas as the cluster's directory.
 */
import { REPLICAS_DEFAULT, REPLICAS_MAX, SHARDS_DEFAULT, SHARDS_MAX } from "@khonsu/cluster/internal";
import { expect, test } from "vitest";
import { jsonSchema } from "./json-schema.ts";

test("the file has the defaults and limits of the cluster's directory", () => {
  expect(JSON.parse(jsonSchema())).toMatchObject({
    properties: {
      placement: {
        properties: {
          shards: { default: SHARDS_DEFAULT, maximum: SHARDS_MAX },
          replicas: { default: REPLICAS_DEFAULT, maximum: REPLICAS_MAX },
        },
      },
    },
  });
});
