import { html, nothing, type PropertyValues } from 'lit';
import { customElement, property, query, state } from 'lit/decorators.js';
import uPlot from 'uplot';
import 'uplot/dist/uPlot.min.css';
import { themeChanged } from '../shell/theme';
import { timeOfDay, unknown } from '../text/format';
import { View } from './view';

export interface Line {
    readonly name: string;
    /** One value per timestamp; null leaves a gap. */
    readonly values: readonly (number | null)[];
}

const tones = ['accent', 'second'];
const spanMinMs = 60_000;
const powersOfTwo = Array.from({ length: 50 }, (_, exponent) => 2 ** exponent);
const wholeSteps = Array.from({ length: 15 }, (_, exponent) => [1, 2, 5].map((step) => step * 10 ** exponent)).flat();

/** A time series chart of one or two lines. The legend shows the latest values, or those selected by pointer or arrow keys. */
@customElement('rl-chart')
export class Chart extends View {
    @property() label = '';
    /** The spacing of the grid lines. */
    @property() steps: 'any' | 'whole' | 'bytes' = 'any';
    @property({ attribute: false }) times: readonly number[] = [];
    @property({ attribute: false }) lines: readonly Line[] = [];
    @property({ attribute: false }) format: (value: number) => string = String;
    @state() private cursorIndex: number | null = null;
    @query('.plot') private frame!: HTMLElement;

    #plot?: uPlot;
    readonly #resizes = new ResizeObserver(() => (this.#plot ? this.#plot.setSize(this.size()) : this.draw()));

    override connectedCallback(): void {
        super.connectedCallback();
        this.listen(themeChanged, () => this.draw());
    }

    override disconnectedCallback(): void {
        super.disconnectedCallback();
        this.#resizes.disconnect();
        this.#plot?.destroy();
        this.#plot = undefined;
    }

    protected override render() {
        const at = this.cursorIndex ?? this.times.length - 1;
        const time = this.cursorIndex === null ? undefined : this.times[at];
        return html`
            <div class="legend">
                ${this.lines.map(({ name, values }, i) => {
                    const value = values[at];
                    return html`
                        <span>
                            <strong>${value == null ? unknown : this.format(value)}</strong>
                            <span class="state ${tones[i]}"><span>${name}</span></span>
                        </span>
                    `;
                })}
                ${time ? html`<time class="quiet">${timeOfDay(time)}</time>` : nothing}
            </div>
            <div
                class="plot"
                role="img"
                aria-label="${this.label} over time"
                tabindex="0"
                @keydown=${this.step}
                @blur=${() => this.point(undefined)}
            ></div>
        `;
    }

    protected override firstUpdated(): void {
        this.afterFrame(() => {
            this.#resizes.observe(this.frame);
            void document.fonts.ready.then(() => this.#plot?.redraw(false, true));
        });
    }

    protected override updated(changed: PropertyValues): void {
        if (changed.has('lines')) this.#plot?.setData(this.data());
    }

    private draw(): void {
        this.#plot?.destroy();
        const axis = { stroke: this.colour('quiet'), font: '11px Geist, system-ui, sans-serif', ticks: { show: false }, gap: 4 };
        const incrs = { any: undefined, whole: wholeSteps, bytes: powersOfTwo }[this.steps];
        const options: uPlot.Options = {
            ...this.size(),
            ms: 1,
            padding: [12, 20, 0, 0],
            legend: { show: false },
            cursor: { y: false, drag: { x: false, y: false } },
            hooks: { setCursor: [(plot) => (this.cursorIndex = plot.cursor.idx ?? null)] },
            scales: {
                x: { range: () => this.span() },
                y: { range: (_, __, most) => [0, Math.max(most * 1.15, this.steps === 'any' ? 1 : 4)] },
            },
            axes: [
                { ...axis, size: 22, space: 80, grid: { show: false }, values: (_, times) => times.map(timeOfDay) },
                {
                    ...axis,
                    size: axisWidth,
                    space: 30,
                    incrs,
                    grid: { stroke: this.colour('line'), width: 1 },
                    values: (_, values) => values.map(this.format),
                },
            ],
            series: [{}, ...this.lines.map((_, i) => this.series(this.colour(tones[i] ?? 'quiet'), i === 0))],
        };
        this.#plot = new uPlot(options, this.data(), this.frame);
    }

    private series(stroke: string, isFilled: boolean): uPlot.Series {
        return {
            stroke,
            width: 1.5,
            fill: isFilled ? stroke.replace(')', ', 0.1)') : undefined,
            points: { show: false, size: 4, fill: stroke, filter: isolatedPoints },
        };
    }

    private data(): uPlot.AlignedData {
        return [[...this.times], ...this.lines.map((line) => [...line.values])];
    }

    private span(): uPlot.Range.MinMax {
        const last = this.times.at(-1) ?? Date.now();
        return [Math.min(this.times[0] ?? last, last - spanMinMs), last];
    }

    private size() {
        return { width: this.frame.clientWidth, height: this.frame.clientHeight };
    }

    /** A canvas supports neither CSS variables nor `light-dark()`, so use the computed colour. */
    private colour(name: string): string {
        this.frame.style.color = `var(--${name})`;
        return getComputedStyle(this.frame).color;
    }

    private step(event: KeyboardEvent): void {
        const by = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
        if (by) this.point(this.times[(this.cursorIndex ?? this.times.length) + by]);
    }

    private point(time: number | undefined): void {
        this.#plot?.setCursor({ left: time ? this.#plot.valToPos(time, 'x') : -10, top: 0 });
    }
}

function axisWidth(_: uPlot, labels: string[] | null): number {
    return 8 + 6.2 * Math.max(3, ...(labels ?? []).map((label) => label.length));
}

/** A value between two gaps makes no line, so it gets a dot. */
function isolatedPoints(plot: uPlot, series: number): number[] {
    const values = Array.from<number | null | undefined>(plot.data[series] ?? []);
    return values.flatMap((value, i) => (value != null && values[i - 1] == null && values[i + 1] == null ? [i] : []));
}
