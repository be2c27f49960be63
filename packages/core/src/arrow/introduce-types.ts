/**
 * Lets another copy of apache-arrow work with the batches that this copy returns (AV-27). From version 21.2
 * on, `instanceof` accepts batches, vectors and schemas of any copy, but not types. Without this, an app that
 * puts a node's batch into its own `Table` reads null in every column, and `tableToIPC` writes invalid bytes.
 * Converting each result instead would need the other copy's classes, and cost time on every read.
 */
import { DataType } from "apache-arrow";

/** Makes `instanceof DataType` hold for the types of all copies, in the copy that made `type`. */
export function introduceTypes(type: DataType): void {
  let base: object = type.constructor;
  while (Object.getPrototypeOf(base) !== Function.prototype) base = Object.getPrototypeOf(base);
  if (base === DataType || Object.hasOwn(base, Symbol.hasInstance)) return;
  const isInstance = Function.prototype[Symbol.hasInstance];
  Reflect.defineProperty(base, Symbol.hasInstance, {
    configurable: true,
    // Subclasses inherit it, and have to stay distinct.
    value(this: object, value: unknown): boolean {
      return isInstance.call(this, value) || (this === base && DataType.isDataType(value));
    },
  });
}
