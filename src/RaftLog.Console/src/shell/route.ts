/** Routing. All view state is in the URL, so a link reproduces the view. */
export interface Route {
    readonly path: readonly string[];
    readonly query: URLSearchParams;
}

export type Query = Record<string, string | number | null | undefined>;

/** URL updates are debounced, because `history.replaceState` is slow and rate-limited. */
const debounceMs = 300;

/** The pending URL update. The browser still displays `shown`. */
let pending: { readonly address: string; readonly shown: string; readonly timer: number } | undefined;

// Flush before following a link, so that Back restores the latest view state.
addEventListener('click', (event) => (event.target as Element).closest('a') && flushPending(), { capture: true });

export function currentRoute(): Route {
    if (pending?.shown !== location.hash) clearPending();
    const [path = '', ...query] = (pending?.address ?? location.hash).replace(/^#\/?/, '').split('?');
    return { path: path.split('/').filter(Boolean).map(unescaped), query: new URLSearchParams(query.join('?')) };
}

export function href(path: readonly string[], query: Query = {}): string {
    return `#/${path.map(encodeURIComponent).join('/')}${queryString(query)}`;
}

/** Builds a query string, including the question mark. Empty values are omitted. */
export function queryString(query: Query): string {
    const given = Object.entries(query).filter(([, value]) => value != null && value !== '');
    return given.length === 0 ? '' : `?${new URLSearchParams(given.map(([name, value]) => [name, String(value)]))}`;
}

/** A parameter of the current view; empty when it has none. */
export function parameter(name: string): string {
    return currentRoute().query.get(name) ?? '';
}

/** Changes parameters of the current view without a new step in the browser's history. */
export function updateQuery(changes: Query): void {
    const { path, query } = currentRoute();
    clearPending();
    pending = {
        address: href(path, { ...Object.fromEntries(query), ...changes }),
        shown: location.hash,
        timer: setTimeout(flushPending, debounceMs),
    };
    dispatchEvent(new HashChangeEvent('hashchange'));
}

/** Goes to another view, as a link does. */
export function visit(path: readonly string[]): void {
    flushPending();
    location.hash = href(path);
}

function flushPending(): void {
    if (pending?.shown === location.hash) history.replaceState(null, '', pending.address);
    clearPending();
}

function clearPending(): void {
    clearTimeout(pending?.timer);
    pending = undefined;
}

function unescaped(part: string): string {
    try {
        return decodeURIComponent(part);
    } catch {
        // A hand-typed URL with a literal percent sign.
        return part;
    }
}
