export interface Question {
  readonly text: string
  readonly choices: readonly string[]
  /** The index of the right choice. */
  readonly right: number
}

export const questions: readonly Question[] = [
  { text: 'How many hearts does an octopus have?', choices: ['One', 'Two', 'Three', 'Eight'], right: 2 },
  { text: 'Which planet has the shortest day?', choices: ['Jupiter', 'Mercury', 'Earth', 'Mars'], right: 0 },
  { text: 'What do opposite faces of a die add up to?', choices: ['Six', 'Seven', 'Eight', 'It varies'], right: 1 },
  {
    text: 'Which of these cities lies farthest north?',
    choices: ['New York', 'Beijing', 'Toronto', 'Venice'],
    right: 3,
  },
  { text: 'Which plant gives us vanilla?', choices: ['A palm', 'An orchid', 'A cactus', 'A grass'], right: 1 },
  { text: 'About how long is a million seconds?', choices: ['12 days', '12 weeks', '12 months', '12 years'], right: 0 },
  {
    text: 'At which temperature do Celsius and Fahrenheit agree?',
    choices: ['100 degrees', '32 degrees', 'Minus 18 degrees', 'Minus 40 degrees'],
    right: 3,
  },
  {
    text: 'Five friends each clink glasses once with all the others. How many clinks do you hear?',
    choices: ['5', '10', '20', '25'],
    right: 1,
  },
  { text: 'How many black keys does a full piano have?', choices: ['24', '30', '36', '44'], right: 2 },
  {
    text: 'Which animal leaves droppings in the shape of cubes?',
    choices: ['The wombat', 'The llama', 'The beaver', 'The sloth'],
    right: 0,
  },
]
