/** The last part of the stamp of a letter that release 0.12.0 cannot read (X7). It is part of a copy's format. */
export const closedMark = '!8'
