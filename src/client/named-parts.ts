/** The calls of a room whose names and values an app can declare in `Register`. */
import type { AnyKey, Declared, IfDeclared, KeyOf, PrefixOf, Under } from '../shared/register.js'
import type { Value } from '../shared/value.js'
import type { Channel } from './channels/channel.js'
import type { VariableMap } from './variables/map.js'
import type { Variable, VariableOptions } from './variables/variable.js'

export type RoomVariables = IfDeclared<'variables', DeclaredVariables, AnyVariables>
export type RoomChannels = IfDeclared<'channels', DeclaredChannels, AnyChannels>

interface AnyVariables {
  /**
   * Returns the variable of this name. Each peer can set it at any time, without a quorum, a server
   * or a network. It is saved in this browser, and peers that are connected come to the same value.
   * Throws on wrong arguments, and sends nothing.
   */
  variable<T = Value>(name: string, options: VariableOptions<T> & { initial: T }): Variable<T, T>
  /** Returns the variable of this name. Without `initial`, `current` is undefined until it is set. */
  variable<T = Value>(name: string, options?: VariableOptions<T>): Variable<T>
  /**
   * Returns all variables whose names begin with `prefix`, including those that other peers add,
   * for example as a list that several people edit. `conflict` applies to each of them. Throws on
   * wrong arguments, and sends nothing.
   */
  variables<T = Value>(prefix: string, options?: Pick<VariableOptions<T>, 'conflict' | 'until'>): VariableMap<T>
}

interface AnyChannels {
  /**
   * Returns the channel of that name, for messages between pages: the same object for each call.
   * Throws `TypeError`, and `LimitExceededError` for a name of more than 256 code units.
   */
  channel<T = Value>(name: string): Channel<T>
}

type Values = Declared<'variables'>
type ListOptions<T> = Pick<VariableOptions<T>, 'conflict' | 'until'>

/** As in `DeclaredStore`, a call with a type argument takes any name. */
interface DeclaredVariables {
  /** Returns the variable of this name, which each peer can set at any time. Throws on wrong arguments. */
  variable<T = never>(name: AnyKey<T>, options: NoInfer<VariableOptions<T> & { initial: T }>): NoInfer<Variable<T, T>>
  variable<T = never>(name: AnyKey<T>, options?: NoInfer<VariableOptions<T>>): NoInfer<Variable<T>>
  variable<K extends KeyOf<'variables'>>(
    name: K,
    options: VariableOptions<Values[K]> & { initial: Values[K] },
  ): Variable<Values[K], Values[K]>
  variable<K extends KeyOf<'variables'>>(name: K, options?: VariableOptions<Values[K]>): Variable<Values[K]>
  /** Returns all variables whose names begin with `prefix`. Throws on wrong arguments. */
  variables<T = never>(prefix: AnyKey<T>, options?: NoInfer<ListOptions<T>>): NoInfer<VariableMap<T>>
  variables<P extends string>(
    prefix: PrefixOf<'variables', P>,
    options?: ListOptions<Under<'variables', P>>,
  ): VariableMap<Under<'variables', P>>
}

interface DeclaredChannels {
  /** Returns the channel of that name, for messages between pages. Throws on a wrong name. */
  channel<T = never>(name: AnyKey<T>): NoInfer<Channel<T>>
  channel<K extends KeyOf<'channels'>>(name: K): Channel<Declared<'channels'>[K]>
}
