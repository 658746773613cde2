/**
 * Photos without a server. Each photo is a Yjs document that is named after its id. Every page opens all of them, so a
 * photo stays in the room when its author has gone.
 */
import type { Array as YArray } from 'yjs'
import { Doc } from 'yjs'
import { imageType, smallPictureOf } from './picture.js'

/** A version of the room has all photos, also removed ones, and fails above the server's `copyBytes`. */
const photosMax = 50
const idLength = 36

/** What an album needs from its page. */
export interface AlbumPage {
  /**
   * Connects a photo's document. A member returns `new ComityProvider(room, name, photo)`, which it also gives to
   * `guests.shareDocument` if the room has guests. A guest returns `new GuestProvider(visiting, name, photo)`.
   */
  connect(name: string, photo: Doc): { on(event: 'error', listener: (error: Error) => void): unknown }
  /** Gives the picture to an `img`, with `URL.createObjectURL`. */
  showPhoto(id: string, picture: Blob): void
  /** Removes that `img`, and revokes its URL. */
  hidePhoto(id: string): void
  showWarning(text: string): void
}

export class Album {
  /**
   * The photos in their order. An id arrives before its bytes, so show a placeholder. If the author closes the page in
   * between, the photo arrives when that browser is back.
   *
   * To remove a photo, delete its id. Its bytes stay on each browser's disk until the room is forgotten, so an undo
   * brings it back.
   */
  readonly ids: YArray<string>
  /** The open documents, by id. */
  readonly photos = new Map<string, Doc>()
  readonly #page: AlbumPage

  /** `doc` is the app's shared document, which gets only the ids. */
  constructor(doc: Doc, page: AlbumPage) {
    this.#page = page
    this.ids = doc.getArray('photos')
    this.ids.observe(() => this.#followIds())
    this.#followIds()
  }

  /** Rejects if the file is no photo or the album is full. Only a member may call it. */
  async add(file: Blob): Promise<void> {
    const picture = await smallPictureOf(file)
    const bytes = new Uint8Array(await picture.arrayBuffer())
    if (this.ids.length >= photosMax) throw new RangeError(`too-many: a room has at most ${photosMax} photos`)
    const id = crypto.randomUUID()
    // The observer of the ids opens the photo's document at once.
    this.ids.push([id])
    this.photos.get(id)?.getMap().set('bytes', bytes)
  }

  #followIds(): void {
    const wanted = new Set(this.ids.toArray().filter((id) => typeof id === 'string' && id.length === idLength))
    for (const [id, photo] of this.photos) {
      if (wanted.has(id)) continue
      photo.destroy()
      this.photos.delete(id)
      this.#page.hidePhoto(id)
    }
    for (const id of wanted) if (!this.photos.has(id)) this.photos.set(id, this.#open(id))
  }

  #open(id: string): Doc {
    const photo = new Doc()
    photo.getMap().observe(() => {
      // Another page may have skipped the checks of `add`.
      const bytes = photo.getMap().get('bytes')
      const type = bytes instanceof Uint8Array && imageType(bytes)
      if (type) this.#page.showPhoto(id, new Blob([bytes.slice()], { type }))
      else this.#page.showWarning(`not-a-photo: ${id}`)
    })
    this.#page.connect(`photo/${id}`, photo).on('error', (error) => this.#page.showWarning(error.message))
    return photo
  }
}
