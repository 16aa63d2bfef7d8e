// Charts of figures by day or month: stacked bars, or lines with a reference value.

import { html } from "../core/html.js";
import { useObservable } from "../core/observable.js";
import { theme } from "../core/preferences.js";
import { useEffect, useLayoutEffect, useRef, useState } from "../vendor/hooks.js";
import { Library, useLibrary } from "./library.js";

/**
 * @import UPlot from "../vendor/uplot.js"
 *
 * @typedef {object} ChartProps
 * @property {string} label says what the chart shows, for those who cannot see it
 * @property {string[]} points the label of each position on the horizontal axis
 * @property {{ label: string, values: (number | null)[] }[]} series
 * @property {(value: number) => string} format
 * @property {boolean} [bars] stacked bars instead of lines
 * @property {{ label: string, value: number }} [reference]
 * @property {number[]} [steps] the allowed distances between grid lines
 * @property {number} [height]
 */

export const chartLibrary = new Library(() => import("../vendor/uplot.js"));

const FONT = "11px Inter, system-ui, sans-serif";
const darkScheme = matchMedia("(prefers-color-scheme: dark)");

/**
 * A canvas cannot use the style sheet's variables, so the browser resolves them on an element first.
 * @param {HTMLElement} container
 */
function colorsOf(container) {
  const probe = container.appendChild(document.createElement("i"));
  /** @param {string} name */
  const resolve = (name) => {
    probe.style.color = `var(--${name})`;
    return getComputedStyle(probe).color;
  };
  const series = [1, 2, 3, 4].map((number) => resolve(`series-${number}`));
  const colors = { series, text: resolve("muted"), grid: resolve("border"), reference: resolve("warning") };
  probe.remove();
  return colors;
}

/**
 * uPlot draws each series from zero, so stacked bars are running totals, drawn from the tallest down.
 * @param {ChartProps} props
 */
function plottedOf(props) {
  const { series, bars } = props;
  /** @param {number} count */
  const total = (count) =>
    series[0].values.map((_, at) => series.slice(0, count).reduce((sum, { values }) => sum + (values[at] ?? 0), 0));
  const plotted = series.map(({ values }, at) => ({ at, values: bars ? total(at + 1) : values }));
  return bars ? plotted.reverse() : plotted;
}

/**
 * @param {typeof UPlot} uPlot
 * @param {ChartProps} props
 * @param {{ at: number }[]} plotted
 * @param {ReturnType<typeof colorsOf>} colors
 * @returns {Omit<UPlot.Options, "width">}
 */
function optionsOf(uPlot, props, plotted, colors) {
  const { points, format, bars, reference, steps, height = 220 } = props;
  /** @param {string} color */
  const style = (color) =>
    bars
      ? { fill: color, width: 0, paths: uPlot.paths.bars?.({ size: [0.68, 56] }), points: { show: false } }
      : { stroke: color, width: 2, spanGaps: true, points: { show: points.length <= 45, size: 5, fill: color } };
  const axis = { stroke: colors.text, font: FONT, ticks: { show: false } };
  /** @param {string[] | null} labels */
  const widthOf = (labels) =>
    14 + 6.4 * Math.max(0, ...(labels ?? []).map((text) => text.replace(/[^ -ӿ]/g, "00").length));
  return {
    height,
    padding: [10, 14, 0, 0],
    legend: { show: false },
    cursor: { y: false, points: { show: false }, drag: { x: false, y: false } },
    scales: {
      x: { time: false, range: () => [-0.6, points.length - 0.4] },
      y: { range: (_, _least, most) => [0, Math.max(most ?? 0, reference?.value ?? 0, 1) * 1.08] },
    },
    axes: [
      {
        ...axis,
        size: 28,
        space: 64,
        grid: { show: false },
        incrs: [1, 2, 3, 7, 14, 28, 56, 112],
        values: (_, splits) => splits.map((at) => points[at] ?? ""),
      },
      {
        ...axis,
        space: 36,
        grid: { stroke: colors.grid, width: 1 },
        ...(steps && { incrs: steps }),
        values: (_, splits) => splits.map(format),
        size: (_, labels) => widthOf(labels),
      },
    ],
    series: [
      {},
      ...plotted.map(({ at }) => style(colors.series[at])),
      ...(reference ? [{ stroke: colors.reference, width: 1.5, dash: [6, 5], points: { show: false } }] : []),
    ],
  };
}

/**
 * @param {typeof UPlot} uPlot
 * @param {HTMLElement} container
 * @param {ChartProps} props
 * @param {(index: number | null) => void} onHover
 */
function draw(uPlot, container, props, onHover) {
  const { points, reference, height = 220 } = props;
  const plotted = plottedOf(props);
  /** @type {UPlot.AlignedData} */
  const data = [points.map((_, at) => at), ...plotted.map(({ values }) => values)];
  if (reference) data.push(points.map(() => reference.value));
  const options = optionsOf(uPlot, props, plotted, colorsOf(container));
  /** @type {UPlot.Hooks.Arrays} */
  const hooks = { setCursor: [({ cursor }) => onHover(cursor.idx ?? null)] };
  const plot = new uPlot({ ...options, width: container.clientWidth, hooks }, data, container);
  const resizing = new ResizeObserver(() => {
    if (plot.width !== container.clientWidth) plot.setSize({ width: container.clientWidth, height });
  });
  resizing.observe(container);
  return () => {
    resizing.disconnect();
    plot.destroy();
  };
}

/** @param {ChartProps} props */
export function Chart(props) {
  const { label, points, series, format, reference, height = 220 } = props;
  const container = useRef(/** @type {HTMLElement | null} */ (null));
  const [hovered, setHovered] = useState(/** @type {number | null} */ (null));
  const [isDark, setDark] = useState(darkScheme.matches);
  const chosenTheme = useObservable(theme);
  useEffect(() => {
    const follow = () => setDark(darkScheme.matches);
    darkScheme.addEventListener("change", follow);
    return () => darkScheme.removeEventListener("change", follow);
  }, []);
  const uPlot = useLibrary(chartLibrary);
  useLayoutEffect(
    () => (uPlot && container.current ? draw(uPlot, container.current, props, setHovered) : undefined),
    [uPlot, JSON.stringify([points, series, reference]), isDark, chosenTheme],
  );

  /** @param {(number | null)[]} values */
  const valueAt = (values) => {
    if (hovered === null) return false;
    const value = values[hovered] ?? null; // the series may have become shorter under the pointer
    return html`<strong>${value === null ? "—" : format(value)}</strong>`;
  };
  return html`
    <figure class="chart">
      <figcaption class="legend">
        ${series.map((each, at) => html`<span><i class="chart-key series-${at + 1}"></i>${each.label}${valueAt(each.values)}</span>`)}
        ${reference && html`<span><i class="chart-key reference"></i>${reference.label}</span>`}
        <span class="spacer"></span>
        ${hovered !== null && html`<strong>${points[hovered]}</strong>`}
      </figcaption>
      <div class="plot" ref=${container} style=${{ height: `${height}px` }} role="img" aria-label=${label}></div>
    </figure>
  `;
}
