/** The longest name of a user, code units. It fits an e-mail address or the id of an account. */
export const userMax = 128
