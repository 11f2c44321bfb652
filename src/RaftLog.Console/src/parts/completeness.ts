/** Keeps the pages from presenting a partial response as a whole one: no rows then mean "unknown", and a count is a lower bound. */

import type { CountRange, PartialResponse } from '../api/shapes';
import { count, plural, unknown } from '../text/format';
import { empty } from './blocks';

/** The response that a list or a count comes from. */
export type Source = Partial<PartialResponse>;

/** The source of rows that a response always has in full, whatever else it lacks. */
export const whole: Source = { missing: [] };

/**
 * Narrows the source of rows that come from the metadata or from coordinators. One broker's silence hides none of them, and the API
 * reports stale metadata or a missing coordinator as a gap without a broker.
 */
export function replicated({ missing }: Source): Source {
    return { missing: missing?.filter((gap) => gap.broker === null) };
}

export function isComplete({ missing }: Source): boolean {
    return !missing?.length;
}

/** Returns `none`, the state of a list without rows, unless rows may be missing. */
export function emptyOrUnknown(source: Source, label: string, none: unknown) {
    return isComplete(source) ? none : empty(`${label} are unknown`, 'The data is incomplete, so this list may not be empty.');
}

export function countOf(source: Source, value: number | null | undefined): string {
    if (isComplete(source)) return count(value);
    return value ? `≥ ${count(value)}` : unknown;
}

/** Formats an exact value, its two bounds, or its lower bound. */
export function rangeOf(range: CountRange | null | undefined, format: (value: number) => string = count): string {
    if (!range || (range.max === null && range.min === 0)) return unknown;
    if (range.max === null) return `≥ ${format(range.min)}`;
    return range.min === range.max ? format(range.min) : `${format(range.min)} to ${format(range.max)}`;
}

export function pluralOf(source: Source, value: number, noun: string): string {
    return isComplete(source) ? plural(value, noun) : `${plural(value, noun)} known`;
}
