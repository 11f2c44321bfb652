/** Where the user is. All that a view depends on is in the address, so that a link to it shows the same. */
export interface Route {
    readonly path: readonly string[];
    readonly query: URLSearchParams;
}

export type Query = Record<string, string | number | null | undefined>;

export function currentRoute(): Route {
    const [path = '', ...query] = location.hash.replace(/^#\/?/, '').split('?');
    return { path: path.split('/').filter(Boolean).map(unescaped), query: new URLSearchParams(query.join('?')) };
}

export function href(path: readonly string[], query: Query = {}): string {
    return `#/${path.map(encodeURIComponent).join('/')}${queryString(query)}`;
}

/** With its question mark, and without what is empty. */
export function queryString(query: Query): string {
    const given = Object.entries(query).filter(([, value]) => value != null && value !== '');
    return given.length === 0 ? '' : `?${new URLSearchParams(given.map(([name, value]) => [name, String(value)]))}`;
}

/** A parameter of the current view; empty when it has none. */
export function parameter(name: string): string {
    return currentRoute().query.get(name) ?? '';
}

/** Changes parameters of the current view without a new step in the browser's history. */
export function refine(changes: Query): void {
    const { path, query } = currentRoute();
    history.replaceState(null, '', href(path, { ...Object.fromEntries(query), ...changes }));
    dispatchEvent(new HashChangeEvent('hashchange'));
}

function unescaped(part: string): string {
    try {
        return decodeURIComponent(part);
    } catch {
        // Typed by hand, with a percent sign that stands for itself.
        return part;
    }
}
