// Tells goods that are still to be shipped from the difference between two scales.

const LEFTOVER_SHARE = 0.03;

/** A little always seems to be left, because trucks weigh slightly less than was declared. */
export const isScaleDifference = (rest_g, { gross_mass_g }) => rest_g <= LEFTOVER_SHARE * gross_mass_g;

export const hasGoodsLeft = ({ consignment, content }) =>
  !consignment || !isScaleDifference(consignment.to_come_g, content);
