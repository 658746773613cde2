/** The database with the browser's id and its identities. The worker opens it, and a page looks whether it exists. */
export const registryName = 'comity'
