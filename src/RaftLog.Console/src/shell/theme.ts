const key = 'raftlog.theme';
const systemIsDark = matchMedia('(prefers-color-scheme: dark)');

/** Dispatched on `window`, so that charts can redraw their canvas. */
export const themeChanged = 'themechange';

export function isDark(): boolean {
    const chosen = document.documentElement.dataset.theme;
    return chosen ? chosen === 'dark' : systemIsDark.matches;
}

export function restoreTheme(): void {
    systemIsDark.addEventListener('change', () => dispatchEvent(new Event(themeChanged)));
    withStorage((storage) => (document.documentElement.dataset.theme = storage.getItem(key) ?? ''));
}

/** Switching back to the system's theme clears the override. */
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
        // Local storage is disabled, so the choice lasts until the page is reloaded.
    }
}
