/** The object through which a program calls an app. Its type is derived from the app's, as a whole. */

/** The part of an app's type that callers need. */
export interface AppType {
  readonly functions: Readonly<
    Record<string, { readonly types?: { readonly args: unknown; readonly result: unknown } }>
  >;
}

/** One method for each function of the app `A`. */
export type Api<A extends AppType> = {
  readonly [N in keyof A["functions"]]: NonNullable<A["functions"][N]["types"]> extends {
    readonly args: infer Args;
    readonly result: infer Result;
  }
    ? (...args: undefined extends Args ? [args?: Args] : [args: Args]) => Promise<Result>
    : never;
};

/** `await` and `JSON.stringify` look for the first two on any object, and `connectApp` adds the third. */
const RESERVED_NAMES = ["then", "toJSON", "close"];

export function isFunctionName(name: string): boolean {
  return /^[a-z]\w{0,127}$/i.test(name) && !RESERVED_NAMES.includes(name);
}

/** A remote caller has only the app's type, so every valid name is a method. */
export function apiOf<A extends AppType>(call: (name: string, args: unknown) => Promise<unknown>): Api<A> {
  const methods = new Map<string | symbol, unknown>();
  return new Proxy({} as Api<A>, {
    get(own, name) {
      if (Object.hasOwn(own, name)) return Reflect.get(own, name);
      if (!methods.has(name) && typeof name === "string" && isFunctionName(name))
        methods.set(name, (args: unknown) => call(name, args));
      return methods.get(name);
    },
  });
}
