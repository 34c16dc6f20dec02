// Values over time, drawn by uPlot. The charts of a page share one cursor.
import { make } from "./dom.js";
import { count } from "./words.js";

const HEIGHT = 130;
const POWERS_OF_TWO = Array.from({ length: 40 }, (_, i) => 2 ** i);
export const round = (value) =>
  value < 10 && value % 1 ? value.toFixed(1) : Math.round(value).toLocaleString("en");

// A figure of a chart: { title, times, lines, from, to, most, marks, words }. Times are milliseconds since the epoch. A line is
// { name, kind, values, bars, dashed }: kind names its colour, a null value is a gap. marks: times that get a dashed line; words(value): its text.
// With `binary`, the axis has steps that are powers of two, which suits memory sizes.
// With `stepped`, a value lasts until the next time. With `stacked`, the lines are areas on top of each other.
export function figure(given) {
  const chart = { words: round, marks: [], ...given };
  chart.lines = chart.lines.filter((line) => line.values.some((value) => value !== null));
  const told = chart.lines.map(
    ({ name, values }) => `${name} peaks at ${chart.words(Math.max(...values))}`,
  );
  if (chart.marks.length) told.push(count(chart.marks.length, "failover"));
  return make(
    "figure",
    { key: `${chart.title} ${chart.lines.map((line) => line.name)}` },
    make("figcaption", {}, make("strong", {}, chart.title)),
    make("time-chart", {
      role: "img",
      "aria-label": `${chart.title}: ${told.join("; ")}`,
      shown: chart,
    }),
  );
}

class TimeChart extends HTMLElement {
  set shown(chart) {
    if (this.plot) this.draw(chart);
    else this.chart = chart;
  }

  connectedCallback() {
    this.plot = new uPlot(this.options(), [[]].concat(this.chart.lines.map(() => [])), this);
    this.sizes = new ResizeObserver(() => {
      if (this.clientWidth) this.plot.setSize({ width: this.clientWidth, height: HEIGHT });
    });
    this.sizes.observe(this);
    this.draw(this.chart);
  }

  disconnectedCallback() {
    this.sizes.disconnect();
    this.plot.destroy();
    this.plot = null;
  }

  draw(chart) {
    this.chart = chart;
    const lines = this.drawnLines();
    const top = (i) => chart.times.map((_, at) => lines.slice(i).reduce((sum, line) => sum + line.values[at], 0));
    this.plot.setData([chart.times, ...lines.map((line, i) => (chart.stacked ? top(i) : line.values))]);
  }

  // Each area of a stack covers the lower part of the one before.
  drawnLines() {
    return this.chart.stacked ? this.chart.lines.toReversed() : this.chart.lines;
  }

  // A canvas knows no variables of the style sheet.
  colour(kind) {
    return () => {
      this.style.outlineColor = `var(--${kind})`;
      return getComputedStyle(this).outlineColor;
    };
  }

  drawMarks({ ctx, bbox, valToPos }) {
    ctx.save();
    ctx.strokeStyle = ctx.fillStyle = this.colour("text")();
    Object.assign(ctx, { lineWidth: 1, textAlign: "center", textBaseline: "middle" });
    ctx.setLineDash([4, 3]);
    for (const time of this.chart.marks) {
      const x = valToPos(time, "x", true);
      ctx.stroke(new Path2D(`M${x} ${bbox.top}v${bbox.height}`));
      ctx.fillText("◆", x, bbox.top);
    }
    ctx.restore();
  }

  options() {
    const axis = {
      stroke: this.colour("quiet"),
      grid: { stroke: this.colour("line"), width: 1 },
      ticks: { show: false },
    };
    const words = (value) =>
      value === null || value === undefined ? "–" : this.chart.words(value);
    const clock = (time, [from, to] = [this.plot.scales.x.min, this.plot.scales.x.max]) =>
      new Date(time).toLocaleString(
        [],
        to - from > 2 * 86400e3
          ? { month: "short", day: "numeric" }
          : { timeStyle: to - from >= 300e3 ? "short" : "medium" },
      );
    const series = ({ name, kind, bars, dashed }) => ({
      label: name,
      stroke: this.colour(kind),
      width: 2,
      points: { show: (plot) => plot.data[0].length < 3 },
      value: (plot, value, line, at) => words(this.drawnLines()[line - 1].values.at(at ?? -1)),
      ...(this.chart.stepped && { paths: uPlot.paths.stepped({ align: 1 }) }),
      ...(this.chart.stacked && { fill: this.colour(kind), width: 0 }),
      ...(dashed && { dash: [6, 4], width: 1 }),
      ...(bars && {
        paths: uPlot.paths.bars({ size: [1, 6, 3] }),
        fill: this.colour(kind),
        width: 0,
      }),
    });
    return {
      width: 280,
      height: HEIGHT,
      ms: 1,
      cursor: { y: false, sync: { key: "page" }, drag: { x: false } },
      scales: {
        x: {
          range: (_, from, to) => [
            this.chart.from ?? from,
            this.chart.to ?? Math.max(to, from + 10000),
          ],
        },
        y: { range: (_, __, top) => [0, this.chart.most || Math.max(1, top * 1.1)] },
      },
      axes: [
        { ...axis, size: 22, space: 85, values: (_, times) => times.map((time) => clock(time)) },
        {
          ...axis,
          size: 60,
          space: 24,
          values: (_, values) => values.map(words),
          ...((this.chart.binary || this.chart.lines[0]?.bars) && { incrs: POWERS_OF_TWO }),
        },
      ],
      series: [
        { label: "Time", value: (_, time) => (time ? clock(time) : "latest") },
        ...this.drawnLines().map(series),
      ],
      hooks: { draw: [(plot) => this.drawMarks(plot)] },
    };
  }
}
customElements.define("time-chart", TimeChart);
