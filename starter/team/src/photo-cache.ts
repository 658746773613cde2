/** Erases what the service worker has stored of the photos whose URL has this part, such as a document's id. */
export async function erasePhotos(part: string): Promise<void> {
  const photos = await caches.open('photos')
  for (const request of await photos.keys()) if (request.url.includes(part)) await photos.delete(request)
}
