const key = 'raftlog.theme';
const systemIsDark = matchMedia('(prefers-color-scheme: dark)');

/** Is raised on `window`, for those who draw on a canvas. */
export const themeChanged = 'themechange';

export function isDark(): boolean {
    const chosen = document.documentElement.dataset.theme;
    return chosen ? chosen === 'dark' : systemIsDark.matches;
}

export function restoreTheme(): void {
    systemIsDark.addEventListener('change', () => dispatchEvent(new Event(themeChanged)));
    withStorage((storage) => (document.documentElement.dataset.theme = storage.getItem(key) ?? ''));
}

/** Who comes back to the system's theme follows the system again. */
export function toggleTheme(): void {
    const other = isDark() ? 'light' : 'dark';
    const chosen = isDark() === systemIsDark.matches ? other : '';
    document.documentElement.dataset.theme = chosen;
    withStorage((storage) => storage.setItem(key, chosen));
    dispatchEvent(new Event(themeChanged));
}

function withStorage(use: (storage: Storage) => void): void {
    try {
        use(localStorage);
    } catch {
        // The browser keeps no data of sites: the choice lasts as long as the page.
    }
}
