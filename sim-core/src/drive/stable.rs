//! Hashes that depend only on the serialised form of a value.
//!
//! The standard library does not promise that `Hash` passes the same words in every release. Runs and their digests
//! must not change with the compiler, so they use the form that `serde` defines: numbers, texts and their lengths,
//! and the positions of variants. Names of types and fields do not count.

use super::replay::Fold;
use serde::ser::{self, Serialize, Serializer};
use std::fmt::{self, Display};
use std::hash::Hasher;

/// The hash of a value. It is the same on every platform and with every compiler.
#[inline]
pub fn stable_hash(value: &(impl Serialize + ?Sized)) -> u64 {
    let mut fold = Fold::from(1);
    add(value, &mut fold);
    fold.finish()
}

/// Adds a value to a hash.
#[inline]
pub(crate) fn add(value: &(impl Serialize + ?Sized), fold: &mut Fold) {
    if value.serialize(Words(fold)).is_err() {
        // Only a value that refuses to be serialised gets here. All such values count as equal.
        fold.write_u64(u64::MAX);
    }
}

/// Writes the parts of a value as words.
struct Words<'f>(&'f mut Fold);

/// A value that refuses to be serialised.
#[derive(Debug)]
struct Refused;

impl Display for Refused {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the value cannot be serialised")
    }
}
impl std::error::Error for Refused {}
impl ser::Error for Refused {
    fn custom<T: Display>(_: T) -> Self {
        Refused
    }
}

macro_rules! numbers {
    ($($method:ident $type:ty),*) => {$(
        #[inline]
        fn $method(self, value: $type) -> Result<(), Refused> {
            self.0.write_u64(value as u64);
            Ok(())
        }
    )*};
}

impl<'f> Serializer for Words<'f> {
    type Ok = ();
    type Error = Refused;
    type SerializeSeq = Words<'f>;
    type SerializeTuple = Words<'f>;
    type SerializeTupleStruct = Words<'f>;
    type SerializeTupleVariant = Words<'f>;
    type SerializeMap = Words<'f>;
    type SerializeStruct = Words<'f>;
    type SerializeStructVariant = Words<'f>;

    numbers! {
        serialize_bool bool, serialize_i8 i8, serialize_i16 i16, serialize_i32 i32, serialize_i64 i64,
        serialize_u8 u8, serialize_u16 u16, serialize_u32 u32, serialize_u64 u64, serialize_char char
    }
    fn serialize_i128(self, value: i128) -> Result<(), Refused> {
        self.serialize_u128(value as u128)
    }
    fn serialize_u128(self, value: u128) -> Result<(), Refused> {
        self.0.write_u64((value >> 64) as u64);
        self.0.write_u64(value as u64);
        Ok(())
    }
    fn serialize_f32(self, value: f32) -> Result<(), Refused> {
        self.serialize_u32(value.to_bits())
    }
    fn serialize_f64(self, value: f64) -> Result<(), Refused> {
        self.serialize_u64(value.to_bits())
    }
    fn serialize_str(self, value: &str) -> Result<(), Refused> {
        self.serialize_bytes(value.as_bytes())
    }
    fn serialize_bytes(self, value: &[u8]) -> Result<(), Refused> {
        self.0.write_u64(value.len() as u64);
        self.0.write(value);
        Ok(())
    }
    #[inline]
    fn serialize_none(self) -> Result<(), Refused> {
        self.serialize_u64(0)
    }
    #[inline]
    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Result<(), Refused> {
        self.0.write_u64(1);
        value.serialize(self)
    }
    #[inline]
    fn serialize_unit(self) -> Result<(), Refused> {
        Ok(())
    }
    #[inline]
    fn serialize_unit_struct(self, _: &'static str) -> Result<(), Refused> {
        Ok(())
    }
    #[inline]
    fn serialize_unit_variant(
        self,
        _: &'static str,
        variant: u32,
        _: &'static str,
    ) -> Result<(), Refused> {
        self.serialize_u32(variant)
    }
    #[inline]
    fn serialize_newtype_struct<T: Serialize + ?Sized>(
        self,
        _: &'static str,
        value: &T,
    ) -> Result<(), Refused> {
        value.serialize(self)
    }
    #[inline]
    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: &'static str,
        variant: u32,
        _: &'static str,
        value: &T,
    ) -> Result<(), Refused> {
        self.0.write_u64(u64::from(variant));
        value.serialize(self)
    }
    #[inline]
    fn serialize_seq(self, length: Option<usize>) -> Result<Self, Refused> {
        self.0.write_u64(length.map_or(u64::MAX, |length| length as u64));
        Ok(self)
    }
    #[inline]
    fn serialize_tuple(self, _: usize) -> Result<Self, Refused> {
        Ok(self)
    }
    #[inline]
    fn serialize_tuple_struct(self, _: &'static str, _: usize) -> Result<Self, Refused> {
        Ok(self)
    }
    #[inline]
    fn serialize_tuple_variant(
        self,
        _: &'static str,
        variant: u32,
        _: &'static str,
        _: usize,
    ) -> Result<Self, Refused> {
        self.0.write_u64(u64::from(variant));
        Ok(self)
    }
    #[inline]
    fn serialize_map(self, length: Option<usize>) -> Result<Self, Refused> {
        self.serialize_seq(length)
    }
    #[inline]
    fn serialize_struct(self, _: &'static str, _: usize) -> Result<Self, Refused> {
        Ok(self)
    }
    #[inline]
    fn serialize_struct_variant(
        self,
        name: &'static str,
        variant: u32,
        own: &'static str,
        length: usize,
    ) -> Result<Self, Refused> {
        self.serialize_tuple_variant(name, variant, own, length)
    }
    /// Times are written as numbers.
    #[inline]
    fn is_human_readable(&self) -> bool {
        false
    }
}

macro_rules! lists {
    ($($kind:ident $method:ident),*) => {$(
        impl ser::$kind for Words<'_> {
            type Ok = ();
            type Error = Refused;
            #[inline]
            fn $method<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Refused> {
                value.serialize(Words(&mut *self.0))
            }
            #[inline]
            fn end(self) -> Result<(), Refused> {
                Ok(())
            }
        }
    )*};
}
lists! {
    SerializeSeq serialize_element, SerializeTuple serialize_element,
    SerializeTupleStruct serialize_field, SerializeTupleVariant serialize_field
}

macro_rules! structures {
    ($($kind:ident),*) => {$(
        impl ser::$kind for Words<'_> {
            type Ok = ();
            type Error = Refused;
            #[inline]
            fn serialize_field<T: Serialize + ?Sized>(
                &mut self,
                _: &'static str,
                value: &T,
            ) -> Result<(), Refused> {
                value.serialize(Words(&mut *self.0))
            }
            #[inline]
            fn end(self) -> Result<(), Refused> {
                Ok(())
            }
        }
    )*};
}
structures! { SerializeStruct, SerializeStructVariant }

impl ser::SerializeMap for Words<'_> {
    type Ok = ();
    type Error = Refused;
    #[inline]
    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Result<(), Refused> {
        key.serialize(Words(&mut *self.0))
    }
    #[inline]
    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Refused> {
        value.serialize(Words(&mut *self.0))
    }
    #[inline]
    fn end(self) -> Result<(), Refused> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::time::{Span, Time};
    use serde::Serialize;
    use std::collections::BTreeMap;

    #[derive(Serialize)]
    enum Shape {
        Empty,
        Pair(u8, i32),
        Named { text: &'static str, list: Vec<Option<bool>> },
    }

    /// These numbers must never change: stored digests depend on them.
    #[test]
    fn the_hash_of_a_value_is_the_same_for_ever() {
        let named = Shape::Named { text: "größer", list: vec![None, Some(true)] };
        let map = BTreeMap::from([(1_u64, Time(5)), (2, Time(6))]);
        let found = [
            stable_hash(&Shape::Empty),
            stable_hash(&Shape::Pair(1, -2)),
            stable_hash(&named),
            stable_hash(&(map, Span::millis(3), 'x', 1_u128 << 70)),
        ];
        assert_eq!(
            found,
            [
                14_086_536_477_059_537_202,
                6_493_605_317_507_715_578,
                16_967_686_413_318_700_400,
                7_553_097_247_657_353_312,
            ]
        );
    }

    #[test]
    fn different_values_have_different_hashes() {
        assert_ne!(stable_hash(&("ab", "c")), stable_hash(&("a", "bc")));
        assert_ne!(stable_hash(&(vec![1, 2], vec![3])), stable_hash(&(vec![1], vec![2, 3])));
        assert_ne!(stable_hash(&Some(0)), stable_hash(&None::<u8>));
    }
}
