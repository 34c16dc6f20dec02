// <time-track>: one row of the timeline, drawn on a canvas.
import { inLanes } from "./schedule.js";

/** @typedef {import("./schedule.js").Period} Period */
/** @typedef {import("./schedule.js").Span} Span */
/** @typedef {{ periods: Period[], span: Span, ticks: number[] }} Shown */

const MIN_LANE_PX = 2,
  MIN_WIDTH_PX = 2,
  LABEL_PX = 12; // the height that a name needs
/** @type {Record<string, string>} */
const COLORS = { killed: "quiet", private: "quiet", reserved: "gpu", outage: "failed" };

/** @param {Period} period */
const isJob = (period) => period.job !== undefined;

class TimeTrack extends HTMLElement {
  canvas = document.createElement("canvas");
  sizes = new ResizeObserver(() => this.draw());
  /** @type {Shown | null} */
  content = null;
  /** @type {{ period: Period, x: number, y: number, width: number, height: number }[]} */
  boxes = [];

  /** @param {Shown} content */
  set shown(content) {
    if (content === this.content) return;
    this.content = content;
    this.draw();
  }

  connectedCallback() {
    this.append(this.canvas);
    this.sizes.observe(this);
    this.onmousemove = (event) => {
      const period = this.periodAt(event);
      this.title = period ? `${period.name}: ${period.text}` : "";
    };
  }

  disconnectedCallback() {
    this.sizes.disconnect();
  }

  /** @param {{ offsetX: number, offsetY: number }} point */
  periodAt({ offsetX, offsetY }) {
    return this.boxes.findLast(
      ({ x, y, width, height }) =>
        offsetX >= x && offsetX <= x + width && offsetY >= y && offsetY <= y + height,
    )?.period;
  }

  /** A canvas knows no variables of the style sheet. @param {string} name */
  color(name) {
    this.style.outlineColor = `var(--${name})`;
    return getComputedStyle(this).outlineColor;
  }

  draw() {
    const { clientWidth: width, clientHeight: height, canvas, content } = this;
    const pen = canvas.getContext("2d");
    if (!width || !content || !pen) return;
    canvas.width = width * devicePixelRatio;
    canvas.height = height * devicePixelRatio;
    pen.scale(devicePixelRatio, devicePixelRatio);
    const { periods, span, ticks } = content;
    /** @param {number} time */
    const xOf = (time) =>
      width * Math.min(1, Math.max(0, (time - span.from) / (span.to - span.from)));
    /** @param {Period} period @param {number} y @param {number} tall */
    const box = (period, y, tall) => {
      const x = xOf(period.from);
      return { period, x, y, width: Math.max(MIN_WIDTH_PX, xOf(period.to) - x - 1), height: tall };
    };
    const { lanes, placed } = inLanes(periods.filter(isJob), (height - 4) / MIN_LANE_PX),
      lanePx = (height - 4) / lanes;
    this.boxes = [
      ...periods.filter((one) => !isJob(one)).map((one) => box(one, 0, height)),
      ...placed.map(([one, lane]) => box(one, 2 + lane * lanePx, lanePx - (lanePx > 3 ? 1 : 0))),
    ];
    pen.fillStyle = this.color("line");
    for (const time of ticks) pen.fillRect(Math.round(xOf(time)), 0, 1, height);
    this.drawBoxes(pen, xOf(span.now));
    pen.fillStyle = this.color("text");
    pen.fillRect(Math.round(xOf(span.now)), 0, 1, height);
  }

  /**
   * Where the label of a reservation or an outage begins, so that no job's name is drawn over it.
   * @param {number} x @param {number} width
   */
  afterJobs(x, width) {
    return this.boxes
      .filter((box) => isJob(box.period) && box.x < x + width)
      .reduce((start, box) => Math.max(start, box.x + box.width), x);
  }

  /** What lies ahead is paler. @param {CanvasRenderingContext2D} pen @param {number} nowX */
  drawBoxes(pen, nowX) {
    const kinds = new Set(["text", ...this.boxes.map(({ period }) => period.kind)]);
    const colors = new Map([...kinds].map((kind) => [kind, this.color(COLORS[kind] ?? kind)]));
    Object.assign(pen, { font: "11px system-ui, sans-serif", textBaseline: "middle" });
    for (const { period, x, y, width, height } of this.boxes) {
      pen.save();
      pen.beginPath();
      pen.rect(x, y, width, height);
      pen.fillStyle = pen.strokeStyle = colors.get(period.kind) ?? "";
      pen.globalAlpha = period.kind === "waiting" ? 0.5 : isJob(period) ? 0.25 : 0.15;
      pen.fill();
      pen.globalAlpha = 0.5;
      if (isJob(period)) pen.fillRect(x, y, Math.max(0, Math.min(width, nowX - x)), height);
      const labelled = height >= LABEL_PX && width > 2 * LABEL_PX;
      if (labelled || !isJob(period)) pen.clip();
      if (!isJob(period)) hatch(pen, x, width, height, period.kind === "outage");
      pen.globalAlpha = 1;
      pen.fillStyle = colors.get("text") ?? "";
      if (labelled)
        pen.fillText(
          period.kind === "outage" ? period.text : period.name,
          (isJob(period) ? x : this.afterJobs(x, width)) + 4,
          y + height / 2 + 1,
        );
      pen.restore();
    }
  }
}

/**
 * @param {CanvasRenderingContext2D} pen @param {number} x @param {number} width
 * @param {number} height @param {boolean} falling
 */
function hatch(pen, x, width, height, falling) {
  pen.beginPath();
  for (let at = x - height; at < x + width; at += 9) {
    pen.moveTo(at, falling ? 0 : height);
    pen.lineTo(at + height, falling ? height : 0);
  }
  pen.stroke();
}

customElements.define("time-track", TimeTrack);
matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => {
  for (const track of document.querySelectorAll("time-track"))
    /** @type {TimeTrack} */ (track).draw();
});
