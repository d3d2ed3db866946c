/** The refusal for a unit that the operator has masked. */
import { cmd } from '@baton/runtime'
import type { Obstacle } from '../access/obstacle.ts'

export function maskedUnit(unit: string): Obstacle {
  return {
    text: `${unit} is masked.`,
    remedy: `If it may run, type: ${cmd`systemctl unmask ${unit}`}`,
  }
}
