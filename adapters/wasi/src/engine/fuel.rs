//! Makes the interpreter return after a bounded number of instructions.
//!
//! Each instruction of wasmi ends with a call of the next one. In many build profiles, the compiler does not turn these
//! calls into jumps, so the native stack grows as long as the module runs. Crates that depend on this one choose their
//! own profile. Therefore the interpreter gets its fuel in small slices: when one ends, the stack is empty again.
//!
//! wasmi takes fuel only when it enters a function, a loop or an `if`, and then for all instructions inside. That does
//! not bound the stack in a long function or in a long chain of returns. It also charges Go for up to a hundred times
//! its work, because Go puts each function into one loop and skips most of it. So here instructions are free, each such
//! *checkpoint* costs one unit, and [`add_checkpoints`] inserts empty loops where checkpoints are too far apart.

use wasmi::OperatorCost;
use wasmparser::{BinaryReader, FunctionBody, Operator, Result};

/// The maximum number of instructions between two checkpoints.
const FARTHEST: u32 = 40;
/// The fuel of one slice. Even if each instruction leaves the largest frame (about 250 bytes on x86-64), the stack
/// grows by only 1 MB.
pub(super) const SLICE: u64 = 100;
/// The typical work from one checkpoint to the next.
pub(super) const WORK_PER_FUEL: u64 = 8;

/// `loop end`
const CHECKPOINT: [u8; 3] = [0x03, 0x40, 0x0b];
const HEADER_LENGTH: usize = 8;
const CODE_SECTION: u8 = 10;

/// Returns a module that does the same, with enough checkpoints.
pub(super) fn add_checkpoints(module: &[u8]) -> Result<Vec<u8>> {
    let mut reader = BinaryReader::new(module, 0);
    let mut result = reader.read_bytes(HEADER_LENGTH)?.to_vec();
    while !reader.eof() {
        let id = reader.read_u8()?;
        let section = read_sized(&mut reader)?;
        result.push(id);
        match id {
            CODE_SECTION => write_sized(&mut result, &rewrite_code(section)?),
            _ => write_sized(&mut result, section),
        }
    }
    Ok(result)
}

fn rewrite_code(section: &[u8]) -> Result<Vec<u8>> {
    let mut reader = BinaryReader::new(section, 0);
    reader.read_var_u32()?;
    let mut result = section[..reader.original_position()].to_vec();
    while !reader.eof() {
        write_sized(&mut result, &rewrite_function(read_sized(&mut reader)?)?);
    }
    Ok(result)
}

fn rewrite_function(body: &[u8]) -> Result<Vec<u8>> {
    let mut reader = FunctionBody::new(BinaryReader::new(body, 0)).get_operators_reader()?;
    let mut distances = Distances { here: 0, at_ends: vec![0] };
    let mut result = Vec::new();
    let mut copied = 0;
    while !reader.eof() {
        let (instruction, at) = reader.read_with_offset()?;
        if distances.here >= FARTHEST {
            result.extend_from_slice(&body[copied..at]);
            result.extend_from_slice(&CHECKPOINT);
            (copied, distances.here) = (at, 0);
        }
        distances.pass(&instruction)?;
    }
    result.extend_from_slice(&body[copied..]);
    Ok(result)
}

/// The number of instructions since the last checkpoint, on the longest path.
struct Distances {
    here: u32,
    /// For each open block, on the paths that jump to its end.
    at_ends: Vec<u32>,
}

impl Distances {
    /// Updates the distances from the last checkpoint for one instruction.
    fn pass(&mut self, instruction: &Operator<'_>) -> Result<()> {
        match instruction {
            // Each open block records the longest distance with which a branch reaches its end. A loop is a checkpoint.
            Operator::Block { .. } => self.at_ends.push(0),
            Operator::Loop { .. } => {
                self.at_ends.push(0);
                self.here = 0;
            }

            // An `if` with a constant condition is not a checkpoint.
            Operator::If { .. } => {
                self.here += 1;
                self.at_ends.push(self.here);
            }
            Operator::Else => {
                self.branch(0);
                self.here = self.at_ends.last().copied().unwrap_or(0);
            }
            Operator::End => self.here = self.here.max(self.at_ends.pop().unwrap_or(0)),

            // A branch carries the distance to its target. The code behind an unconditional one is not reached from
            // here.
            Operator::BrIf { relative_depth } => {
                self.branch(*relative_depth);
                self.here += 1;
            }
            Operator::Br { relative_depth } => {
                self.branch(*relative_depth);
                self.here = 0;
            }
            Operator::BrTable { targets } => {
                self.branch(targets.default());
                for depth in targets.targets() {
                    self.branch(depth?);
                }
                self.here = 0;
            }
            Operator::Return | Operator::Unreachable => self.here = 0,

            // The function may return just before it needs a checkpoint.
            Operator::Call { .. } | Operator::CallIndirect { .. } => self.here = FARTHEST,
            _ => self.here += 1,
        }
        Ok(())
    }

    fn branch(&mut self, depth: u32) {
        if let Some(at_end) = self.at_ends.iter_mut().nth_back(depth as usize) {
            *at_end = (*at_end).max(self.here + 1);
        }
    }
}

fn read_sized<'a>(reader: &mut BinaryReader<'a>) -> Result<&'a [u8]> {
    let length = reader.read_var_u32()?;
    reader.read_bytes(length as usize)
}

/// Writes the length in LEB128, and then the bytes.
fn write_sized(result: &mut Vec<u8>, bytes: &[u8]) {
    let mut length = bytes.len();
    while length >= 0x80 {
        result.push(length as u8 | 0x80);
        length >>= 7;
    }
    result.push(length as u8);
    result.extend_from_slice(bytes);
}

/// Costs with which only checkpoints, and instructions that fill or copy memory, take fuel.
pub(super) fn free_instructions() -> OperatorCost {
    let mut cost = OperatorCost::default();
    macro_rules! free {
        ($($instruction:ident)*) => { $(cost.$instruction = 0;)* };
    }

    // wasmi has one field for each instruction, so all of them are listed.
    free! {
        if_ br br_if br_table call call_indirect select local_get local_set local_tee global_get global_set i32_load
        i64_load f32_load f64_load i32_load8_s i32_load8_u i32_load16_s i32_load16_u i64_load8_s i64_load8_u
        i64_load16_s i64_load16_u i64_load32_s i64_load32_u i32_store i64_store f32_store f64_store i32_store8
        i32_store16 i64_store8 i64_store16 i64_store32 memory_size memory_grow i32_const i64_const f32_const
        f64_const i32_eqz i32_eq i32_ne i32_lt_s i32_lt_u i32_gt_s i32_gt_u i32_le_s i32_le_u i32_ge_s i32_ge_u
        i64_eqz i64_eq i64_ne i64_lt_s i64_lt_u i64_gt_s i64_gt_u i64_le_s i64_le_u i64_ge_s i64_ge_u f32_eq f32_ne
        f32_lt f32_gt f32_le f32_ge f64_eq f64_ne f64_lt f64_gt f64_le f64_ge i32_clz i32_ctz i32_popcnt i32_add
        i32_sub i32_mul i32_div_s i32_div_u i32_rem_s i32_rem_u i32_and i32_or i32_xor i32_shl i32_shr_s i32_shr_u
        i32_rotl i32_rotr i64_clz i64_ctz i64_popcnt i64_add i64_sub i64_mul i64_div_s i64_div_u i64_rem_s i64_rem_u
        i64_and i64_or i64_xor i64_shl i64_shr_s i64_shr_u i64_rotl i64_rotr f32_abs f32_neg f32_ceil f32_floor
        f32_trunc f32_nearest f32_sqrt f32_add f32_sub f32_mul f32_div f32_min f32_max f32_copysign f64_abs f64_neg
        f64_ceil f64_floor f64_trunc f64_nearest f64_sqrt f64_add f64_sub f64_mul f64_div f64_min f64_max
        f64_copysign i32_wrap_i64 i32_trunc_f32_s i32_trunc_f32_u i32_trunc_f64_s i32_trunc_f64_u i64_extend_i32_s
        i64_extend_i32_u i64_trunc_f32_s i64_trunc_f32_u i64_trunc_f64_s i64_trunc_f64_u f32_convert_i32_s
        f32_convert_i32_u f32_convert_i64_s f32_convert_i64_u f32_demote_f64 f64_convert_i32_s f64_convert_i32_u
        f64_convert_i64_s f64_convert_i64_u f64_promote_f32 i32_reinterpret_f32 i64_reinterpret_f64
        f32_reinterpret_i32 f64_reinterpret_i64 i32_extend8_s i32_extend16_s i64_extend8_s i64_extend16_s
        i64_extend32_s i32_trunc_sat_f32_s i32_trunc_sat_f32_u i32_trunc_sat_f64_s i32_trunc_sat_f64_u
        i64_trunc_sat_f32_s i64_trunc_sat_f32_u i64_trunc_sat_f64_s i64_trunc_sat_f64_u ref_null ref_is_null
        ref_func typed_select return_call return_call_indirect memory_init data_drop memory_copy memory_fill
        table_init elem_drop table_copy table_fill table_get table_set table_grow table_size i64_add128 i64_sub128
        i64_mul_wide_s i64_mul_wide_u
    }
    cost
}
