import { testDays } from './in-ci.js'

testDays(3)
