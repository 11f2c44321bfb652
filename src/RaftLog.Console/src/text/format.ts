/** Formats numbers and times. An unknown value is shown as a dash, never as zero. */

export const unknown = '–';

type Known = number | null | undefined;

const whole = new Intl.NumberFormat('en', { maximumFractionDigits: 0 });
const rough = new Intl.NumberFormat('en', { maximumSignificantDigits: 3 });
const short = new Intl.NumberFormat('en', { notation: 'compact', maximumSignificantDigits: 3 });
const byteUnits = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];

export function count(value: Known): string {
    return value == null ? unknown : whole.format(value);
}

export function compact(value: Known): string {
    return value == null ? unknown : short.format(Math.round(value * 10) / 10);
}

export function plural(value: number, noun: string): string {
    return `${count(value)} ${noun}${value === 1 ? '' : 's'}`;
}

export function bytes(value: Known): string {
    if (value == null) return unknown;
    const unit = Math.min(byteUnits.length - 1, Math.floor(Math.log2(Math.max(1, value)) / 10));
    const scaled = value / 1024 ** unit;
    return `${(unit === 0 || scaled >= 100 ? whole : rough).format(scaled)} ${byteUnits[unit]}`;
}

export function duration(ms: Known): string {
    if (ms == null) return unknown;
    if (ms < 1000) return `${rough.format(ms)} ms`;
    if (ms < 60_000) return `${rough.format(Math.round(ms / 100) / 10)} s`;
    const minutes = Math.floor(ms / 60_000);
    if (minutes < 60) return `${minutes} min`;
    const hours = Math.floor(minutes / 60);
    if (hours < 24) return `${hours} h${minutes % 60 ? ` ${minutes % 60} min` : ''}`;
    return `${count(Math.floor(hours / 24))} d${hours % 24 ? ` ${hours % 24} h` : ''}`;
}

export function ago(epochMs: number): string {
    const ms = Date.now() - epochMs;
    return ms < 2000 ? 'just now' : `${duration(ms - (ms % 1000))} ago`;
}

/** `2031-04-05 06:07:08.009`, in the browser's time zone. A record may carry any number, which then is shown as it is. */
export function timestamp(given: number | string): string {
    const epochMs = Number(given);
    const local = new Date(epochMs - new Date(epochMs).getTimezoneOffset() * 60_000);
    return local.getUTCFullYear() <= 9999 && epochMs >= 0 ? local.toISOString().slice(0, -1).replace('T', ' ') : String(given);
}

/** Formats a time for a `datetime-local` input. */
export function localTime(epochMs: number): string {
    return timestamp(epochMs).slice(0, 19).replace(' ', 'T');
}

export function timeOfDay(epochMs: number): string {
    return timestamp(epochMs).slice(11, 19);
}

/** `underReplicated` and `PreparingRebalance` as words. */
export function words(name: string): string {
    const spaced = name.replace(/(?<=[a-z])[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
    return capitalized(spaced);
}

export function capitalized(text: string): string {
    return text.charAt(0).toUpperCase() + text.slice(1);
}

export function sum<T>(items: readonly T[], of: (item: T) => Known): number {
    return items.reduce((total, item) => total + (of(item) ?? 0), 0);
}

export function largest<T>(items: readonly T[], of: (item: T) => Known): number {
    return items.reduce((most, item) => Math.max(most, of(item) ?? 0), 0);
}
