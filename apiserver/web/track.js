// <time-track>: one row of the timeline, drawn on a canvas.
import { labelOf, LANE_PX } from "./lanes.js";

/** @typedef {import("./schedule.js").Period} Period */
/** @typedef {import("./schedule.js").Span} Span */
/** @typedef {{ periods: Period[], lanes: Period[][], span: Span, ticks: number[] }} Shown */
/**
 * A band is not in a lane, but behind all of them. `end` is where the next box of its lane begins.
 * @typedef {{ period: Period, x: number, y: number, width: number, height: number, end: number, isBand: boolean }} Box
 */

const MIN_WIDTH_PX = 2,
  PADDING_PX = 3;
/** @type {Record<string, string>} */
const COLORS = {
  killed: "quiet",
  private: "quiet",
  mixed: "quiet",
  reserved: "gpu",
  outage: "failed",
};

class TimeTrack extends HTMLElement {
  canvas = document.createElement("canvas");
  sizes = new ResizeObserver(() => this.draw());
  /** @type {Shown | null} */
  content = null;
  /** @type {Box[]} */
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
    const { periods, lanes, span, ticks } = content;
    /** @param {number} time */
    const xOf = (time) =>
      width * Math.min(1, Math.max(0, (time - span.from) / (span.to - span.from)));
    /** @param {Period} period */
    const extentOf = (period) => {
      const x = xOf(period.from);
      return { period, x, width: Math.max(MIN_WIDTH_PX, xOf(period.to) - x - 1) };
    };
    const top = Math.floor((height - lanes.length * LANE_PX) / 2);
    this.boxes = [
      ...periods
        .filter((one) => one.job === undefined)
        .map((one) => ({ ...extentOf(one), y: 0, height, end: width, isBand: true })),
      ...lanes.flatMap((lane, n) =>
        lane.map((one, i) => ({
          ...extentOf(one),
          y: top + n * LANE_PX,
          height: LANE_PX - 1,
          end: xOf(lane[i + 1]?.from ?? Infinity),
          isBand: false,
        })),
      ),
    ];
    pen.fillStyle = this.color("line");
    for (const time of ticks) pen.fillRect(Math.round(xOf(time)), 0, 1, height);
    this.drawBoxes(pen, xOf(span.now));
    pen.fillStyle = this.color("quiet");
    pen.fillRect(Math.round(xOf(span.now)), 0, 1, height);
    pen.fillStyle = this.color("text");
    this.drawLabels(pen);
  }

  /** What lies ahead is paler. @param {CanvasRenderingContext2D} pen @param {number} nowX */
  drawBoxes(pen, nowX) {
    const kinds = new Set(this.boxes.map(({ period }) => period.kind));
    const colors = new Map([...kinds].map((kind) => [kind, this.color(COLORS[kind] ?? kind)]));
    for (const { period, x, y, width, height, isBand } of this.boxes) {
      pen.save();
      pen.beginPath();
      pen.rect(x, y, width, height);
      pen.fillStyle = pen.strokeStyle = colors.get(period.kind) ?? "";
      pen.globalAlpha = period.kind === "waiting" ? 0.5 : isBand ? 0.15 : 0.25;
      pen.fill();
      pen.globalAlpha = 0.5;
      if (isBand) {
        pen.clip();
        hatch(pen, x, width, height, period.kind === "outage");
      } else pen.fillRect(x, y, Math.max(0, Math.min(width, nowX - x)), height);
      pen.restore();
    }
  }

  /**
   * A label is in its bar, or else after it if its lane is free there. That of a band without a
   * lane follows the bars and the other labels in the band.
   * @param {CanvasRenderingContext2D} pen
   */
  drawLabels(pen) {
    Object.assign(pen, { font: "11px system-ui, sans-serif", textBaseline: "middle" });
    /** @type {number[][]} */
    const taken = [];
    /** @param {Box} box @param {number} from @param {number} to Returns where the label ends, or 0. */
    const write = ({ period, y, height }, from, to) => {
      const room = to - from - 2 * PADDING_PX,
        text = room > 0 && labelOf(period, (one) => pen.measureText(one).width <= room);
      if (!text) return 0;
      pen.fillText(text, from + PADDING_PX, y + height / 2 + 1);
      return from + PADDING_PX + pen.measureText(text).width;
    };
    for (const box of this.boxes.filter((one) => !one.isBand)) {
      const right = box.x + box.width,
        end = write(box, box.x, right) || write(box, right, box.end);
      taken.push([box.x, Math.max(right, end)]);
    }
    for (const box of this.boxes.filter((one) => one.isBand && one.period.kind !== "reserved")) {
      const right = box.x + box.width,
        from = taken.reduce((at, [x, end]) => (x < right ? Math.max(at, end) : at), box.x);
      taken.push([from, write(box, from, right)]);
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
