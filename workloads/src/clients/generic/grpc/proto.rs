//! Compiles a `.proto` file.

use std::path::{Path, PathBuf};

use basics::{Context, Error, Result};
use prost_reflect::DescriptorPool;
use prost_reflect::prost_types::{
    DescriptorProto, EnumDescriptorProto, FileDescriptorProto, UninterpretedOption,
};
use protox::Compiler;
use protox::file::{
    ChainFileResolver, File, FileResolver, GoogleFileResolver, IncludeFileResolver,
};

/// Imports are looked for in the file's folder, in `imports`, and in the folders above the file.
pub(super) fn compile(file: &str, imports: &[String]) -> Result<DescriptorPool> {
    let path = Path::new(file)
        .canonicalize()
        .or_usage(format!("cannot read {file}"))?;
    let name = path.file_name().unwrap_or_default();
    let finder = || {
        let mut above = path.ancestors().skip(1).map(PathBuf::from);
        let own = above.next();
        let mut finder = ChainFileResolver::new();
        finder.add(GoogleFileResolver::new());
        for folder in own
            .into_iter()
            .chain(imports.iter().map(PathBuf::from))
            .chain(above)
        {
            finder.add(IncludeFileResolver::new(folder));
        }
        finder
    };
    let open = |mut compiler: Compiler| compiler.open_file(name).map(|done| done.descriptor_pool());
    open(Compiler::with_file_resolver(finder())).or_else(|error| {
        // Only this form of the error has the line and the column.
        let located = Error::usage(format!("{error:?}"));
        if !error.is_file_not_found() {
            return Err(located);
        }
        open(Compiler::with_file_resolver(WithoutAnnotations(finder()))).map_err(|needed| {
            located.with_hint(format!(
                "name its directory in `imports`; without it, {needed}"
            ))
        })
    })
}

/// Takes a missing import for empty, and drops custom options. Many projects import annotations
/// for their code generators, do not ship those, and need none of them on the wire.
struct WithoutAnnotations(ChainFileResolver);

impl FileResolver for WithoutAnnotations {
    fn open_file(&self, name: &str) -> Result<File, protox::Error> {
        let mut file: FileDescriptorProto = match self.0.open_file(name) {
            Err(error) if error.is_file_not_found() => return File::from_source(name, ""),
            opened => opened?.into(),
        };
        file.options = None;
        file.message_type.iter_mut().for_each(strip_message);
        file.enum_type.iter_mut().for_each(strip_enum);
        for service in &mut file.service {
            service.options = None;
            service
                .method
                .iter_mut()
                .for_each(|method| method.options = None);
        }
        Ok(File::from_file_descriptor_proto(file))
    }
}

fn strip_message(message: &mut DescriptorProto) {
    let of_fields = message
        .field
        .iter_mut()
        .flat_map(|field| &mut field.options);
    of_fields.for_each(|options| strip(&mut options.uninterpreted_option));
    message
        .options
        .iter_mut()
        .for_each(|options| strip(&mut options.uninterpreted_option));
    message
        .oneof_decl
        .iter_mut()
        .for_each(|oneof| oneof.options = None);
    message.nested_type.iter_mut().for_each(strip_message);
    message.enum_type.iter_mut().for_each(strip_enum);
}

fn strip_enum(enumeration: &mut EnumDescriptorProto) {
    enumeration
        .options
        .iter_mut()
        .for_each(|options| strip(&mut options.uninterpreted_option));
    enumeration
        .value
        .iter_mut()
        .for_each(|value| value.options = None);
}

fn strip(options: &mut Vec<UninterpretedOption>) {
    options.retain(|option| !option.name.iter().any(|part| part.is_extension));
}
