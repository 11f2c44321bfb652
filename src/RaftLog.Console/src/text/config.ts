import { bytes, duration } from './format';

/** Describes a config value in readable units, if that helps. */
export function meaningOf(name: string, value: string): string | undefined {
    if (value === '9223372036854775807' || (value === '-1' && name.includes('retention'))) return 'no limit';
    if (!(Number(value) >= 1024)) return undefined;
    return name.endsWith('.ms') ? duration(Number(value)) : name.endsWith('.bytes') ? bytes(Number(value)) : undefined;
}

/** The units that a config accepts in the console, by the last part of its name. */
const units: Record<string, Record<string, number>> = {
    ms: { ms: 1, s: 1000, m: 60_000, min: 60_000, h: 3_600_000, d: 86_400_000 },
    bytes: { B: 1, KiB: 2 ** 10, MiB: 2 ** 20, GiB: 2 ** 30, TiB: 2 ** 40 },
};

/** Converts a value such as `7d` or `1.5 GiB` to Kafka's plain number. Any other value is left for the broker to validate. */
export function withoutUnit(name: string, value: string): string {
    const [, amount, unit = ''] = /^(\d+(?:\.\d+)?) ?([a-z]+)$/i.exec(value) ?? [];
    const converted = Math.round(Number(amount) * (units[name.split('.').at(-1) ?? '']?.[unit] ?? NaN));
    return Number.isSafeInteger(converted) ? String(converted) : value;
}

export function unitHint(name: string): string | undefined {
    if (name.endsWith('.ms')) return 'Milliseconds, or a number with s, min, h or d.';
    return name.endsWith('.bytes') ? 'Bytes, or a number with KiB, MiB, GiB or TiB.' : undefined;
}
