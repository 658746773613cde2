/** The entry of the worker's second script, which has the code that no lock needs. */
import { lateCode } from '../host/late-code.js'
import { workerCode } from './worker-code.js'

workerCode.arrive(lateCode)
