/** The hooks of variables and channels. Their released signatures hold unless `Register` declares that part. */
import type { Channel, ChannelListener } from '../client/channels/channel.js'
import type { VariableOptions } from '../client/variables/variable.js'
import type { AnyKey, Declared, IfDeclared, KeyOf } from '../shared/register.js'
import { useChannel as useAnyChannel } from './channel.js'
import { useVariable as useAnyVariable } from './variable.js'

type WithInitial<T> = VariableOptions<T> & { initial: T }
type VariableState<T> = ReturnType<typeof useAnyVariable<T>>

interface UseDeclaredVariable {
  <T = never>(name: AnyKey<T>, options: NoInfer<WithInitial<T>>): VariableState<NoInfer<T>>
  <K extends KeyOf<'variables'>>(
    name: K,
    options: WithInitial<Declared<'variables'>[K]>,
  ): VariableState<Declared<'variables'>[K]>
}

interface UseDeclaredChannel {
  <T = never>(name: AnyKey<T>, listener?: NoInfer<ChannelListener<T>>): NoInfer<Channel<T>['send']>
  <K extends KeyOf<'channels'>>(
    name: K,
    listener?: ChannelListener<Declared<'channels'>[K]>,
  ): Channel<Declared<'channels'>[K]>['send']
}

/** The type of `useVariable`. It is an interface, so that the declarations of a library can name it. */
export interface UseVariable extends IfDeclared<'variables', UseDeclaredVariable, typeof useAnyVariable> {}

/** The same for `useChannel`. */
export interface UseChannel extends IfDeclared<'channels', UseDeclaredChannel, typeof useAnyChannel> {}

/** A variable of the provider's room, used like `useState`: `[value, set, isLoaded]`. Throws `MissingProviderError`. */
export const useVariable: UseVariable = useAnyVariable

/** Returns `send` of a channel, and listens while the component is mounted. Throws `MissingProviderError`. */
export const useChannel: UseChannel = useAnyChannel
