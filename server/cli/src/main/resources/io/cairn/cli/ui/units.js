// Formats numbers for people.

const whole = new Intl.NumberFormat('en');
const compact = new Intl.NumberFormat('en', {notation: 'compact', maximumSignificantDigits: 3});
const long = new Intl.NumberFormat('en', {notation: 'compact', compactDisplay: 'long', maximumSignificantDigits: 2});

export const count = number => whole.format(Math.round(number));
export const short = number => (number < 1000 ? String(+number.toPrecision(3)) : compact.format(number));
export const about = number => `~${number < 1e6 ? count(+number.toPrecision(3)) : long.format(number)}`;
export const several = (number, thing) => `${count(number)} ${thing}${number === 1 ? '' : 's'}`;
export const sum = numbers => numbers.reduce((a, b) => a + b, 0);
export const clock = millis => new Date(millis).toLocaleTimeString('en-GB');

export const dateAndTime = millis => `${new Date(millis).toLocaleDateString()} ${clock(millis)}`;

/** Formats a figure that may be unknown. */
export const figure = (number, format) => (number === undefined ? 'unknown' : format(number));

/** Formats the sum of figures, of which some may be unknown. */
export function total(numbers, format) {
  const known = numbers.filter(number => number !== undefined);
  if (known.length === 0) return 'unknown';
  return `${known.length < numbers.length ? 'at least ' : ''}${format(sum(known))}`;
}

/** Returns the time of day if it is today, else the date. */
export function moment(millis) {
  const date = new Date(millis);
  return date.toDateString() === new Date().toDateString() ? clock(millis) : date.toLocaleDateString();
}

export function bytes(number) {
  const unit = Math.min(5, Math.floor(Math.log2(Math.max(1, number)) / 10));
  return `${+(number / 1024 ** unit).toFixed(1)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'][unit]}`;
}

export const latency = millis => (millis < 1000 ? `${+millis.toPrecision(2)} ms` : `${+(millis / 1000).toFixed(1)} s`);

/** Returns the two largest units, such as "1 h 59 min". One alone could be off by half. */
export function duration(millis) {
  const s = Math.max(0, Math.floor(millis / 1000));
  if (s < 60) return `${s} s`;
  if (s < 3600) return `${Math.floor(s / 60)} min ${s % 60} s`;
  if (s < 86400) return `${Math.floor(s / 3600)} h ${Math.floor(s / 60) % 60} min`;
  return `${Math.floor(s / 86400)} d ${Math.floor(s / 3600) % 24} h`;
}
