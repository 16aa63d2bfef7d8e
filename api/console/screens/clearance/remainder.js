// Tells goods that are still to be shipped from the difference between two scales.

const LEFTOVER_SHARE = 0.03;

/** A little always seems to be left, because trucks weigh slightly less than was declared. */
export const hasGoodsLeft = ({ consignment, content }) =>
  !consignment || consignment.to_come_g > LEFTOVER_SHARE * content.gross_mass_g;
