// Links to an event of a report. "#i2@6.1ms" is the event of incident 2 that is nearest to 6.1 ms after its beginning.
// "#i2@6.1ms,3" is the third one of several events at this time. In a report of `torture --recovery`, "#t5-i2@6.1ms" selects the fifth
// trial first. Pure.

const UNITS = { us: 1, ms: 1e3, s: 1e6 };

/** Returns { trial, incident, us, nth } of the fragment of an address; null if it is no such link. us is null for "#i2". */
export function parseMoment(hash) {
  const [, trial, incident, number, unit, nth] = /^#(?:t(\d+)-)?i(\d+)(?:(?:@|%40)\+?(-?\d+(?:\.\d+)?)(us|ms|s)(?:,([1-9]\d*))?)?$/.exec(hash) ?? [];
  return incident ? { trial: Number(trial ?? 0), incident: Number(incident), us: number ? Number(number) * UNITS[unit] : null, nth: Number(nth ?? 1) } : null;
}

/** Returns the index of the event that a link names; -1 without events. times: of the events of the incident, in
 * microseconds since its beginning, in ascending order. */
export function findMoment(times, { us, nth = 1 }) {
  const first = times.reduce((best, time, i) => (best < 0 || Math.abs(time - us) < Math.abs(times[best] - us) ? i : best), -1);
  return Math.min(first + nth - 1, times.lastIndexOf(times[first]));
}

/** Returns the link to an incident. trial: its number from 1, or 0 in a report without trials. */
export const formatIncident = (trial, incident) => `#${trial ? `t${trial}-` : ""}i${incident}`;

/** Returns the shortest link to the event with this index. link: that of its incident. */
export function formatMoment(link, times, index) {
  const first = times.indexOf(times[index]);
  const ms = [1, 2, 3].map((digits) => (times[index] / 1000).toFixed(digits)).find((text) => findMoment(times, { us: Number(text) * 1000 }) === first);
  return `${link}@${ms}ms${index > first ? `,${index - first + 1}` : ""}`;
}
