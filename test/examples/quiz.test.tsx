/** The page of examples/quiz in jsdom. Ann uses it, and Ben's page dispatches directly. */
import { render, screen } from '@testing-library/react'
import { createSecret } from 'comity'
import { openRoom } from 'comity/app'
import { RoomProvider } from 'comity/react'
import { replicate } from 'comity/reducer'
import { expect, it } from 'vitest'
import { App } from '../../examples/quiz/src/app'
import { questions } from '../../examples/quiz/src/questions'
import { rules } from '../../examples/quiz/src/rules'
import { planTaps } from './taps'

it('a tap that was meant for the last screen does nothing on the next', async () => {
  const { network, stopTime, press, tapLate } = planTaps()
  const secret = await createSecret('quiz')
  history.replaceState(null, '', `/#${secret}`)
  function enter(name: string) {
    network.page(name).install()
    return openRoom('quiz', { secret, user: name, bar: false, askName: () => ({ name }) })
  }
  const ben = replicate(await enter('Ben'), 'quiz', rules)
  await ben.dispatch({ type: 'enter' })
  const room = await enter('Ann')
  stopTime()
  render(
    <RoomProvider room={room}>
      <App />
    </RoomProvider>,
  )
  async function expectAfterLateTap(question: number, isOpen: boolean, round = 0): Promise<void> {
    await tapLate('button')
    const quiz = ben.confirmed
    expect([quiz.round, quiz.question, quiz.endsAt !== null]).toEqual([round, question, isOpen])
    expect(quiz.answers.filter((given) => given.size > 0)).toEqual([])
  }

  await press('Play on this device')
  await expectAfterLateTap(-1, false)
  await press('Start the quiz')
  await expectAfterLateTap(0, true)
  await press('Stop waiting')
  await expectAfterLateTap(0, false)
  await press('Next question')
  await expectAfterLateTap(1, true)
  await press('Stop waiting')

  // Ben has pressed the same button first.
  await ben.dispatch({ type: 'next', round: 0, after: 1 })
  await expectAfterLateTap(2, true)
  await ben.dispatch({ type: 'next', round: 0, after: questions.length - 1 })
  await expectAfterLateTap(questions.length, false)
  await press('Play again')
  await expectAfterLateTap(-1, false, 1)

  await press('Start the quiz')
  await press(questions[0]?.choices[0] as string)
  expect(screen.getByText(/^Sent: \d+ points/)).toBeDefined()
})
