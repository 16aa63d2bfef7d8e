// Which work cannot wait.

// A truck in these states blocks a lane or stands by the road.
const STOPPED = ["held", "disputed", "overdue"];

/** @param {{ urgent: boolean, hold?: unknown, contract: string, summary: { state: string } }} item */
export const isUrgent = ({ urgent, hold, contract, summary }) =>
  urgent || Boolean(hold) || (contract === "escort" && STOPPED.includes(summary.state));
