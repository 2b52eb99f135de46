//! The places in a program at which a thread can be held: the first instruction of each line in its line table, or
//! else of each function in its symbols. The runtime and the standard library are left out.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read};
use std::ops::Range;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::sync::Arc;

use flate2::read::ZlibDecoder;
use gimli::{DebugLineOffset, Dwarf, DwarfSections, EndianSlice, LittleEndian, SectionId};
use memmap2::Mmap;
use object::{CompressionFormat, Object, ObjectSection, ObjectSegment, ObjectSymbol, SymbolKind};
use parking_lot::Mutex;

/// The beginnings of paths and of symbols that belong to the C, C++ and Rust runtimes.
const RUNTIME_PATHS: [&str; 5] = [
    "/rustc/",
    "/rust/deps/",
    "library/",
    "/usr/include/",
    "/usr/lib/",
];
const RUNTIME_SYMBOLS: [&str; 8] = [
    "_start", "__", "_ZNS", "_ZNKS", "std::", "core::", "alloc::", "runtime.",
];

/// The places of one program.
pub(super) struct Lines {
    /// The address in the file at which its first segment begins.
    pub base: u64,
    /// Each name, such as `raft/log.go:120` or a mangled symbol, with its address in the file.
    pub places: Vec<(String, u64)>,
}

/// Returns the places of a program, which is read only once.
pub(super) fn of(program: &Path) -> io::Result<Arc<Lines>> {
    static KNOWN: Mutex<BTreeMap<(u64, u64, i64), Arc<Lines>>> = Mutex::new(BTreeMap::new());
    let file = File::open(program)?;
    let identity = file.metadata().map(|it| (it.dev(), it.ino(), it.ctime()))?;
    let mut known = KNOWN.lock();
    if let Some(lines) = known.get(&identity) {
        return Ok(lines.clone());
    }
    let data = map(&file)?;
    let elf = object::File::parse(&*data).map_err(unreadable)?;
    let mut places = statements(&elf).unwrap_or_default();
    if places.is_empty() {
        places.extend(functions(&elf).map(|(name, address)| (name.to_owned(), address)));
    }
    let lines = Arc::new(Lines {
        base: base_of(&elf),
        places,
    });
    known.insert(identity, lines.clone());
    Ok(lines)
}

/// Returns whether a program has any place, without reading them all.
pub(super) fn has_any(program: &Path) -> io::Result<bool> {
    let data = map(&File::open(program)?)?;
    let elf = object::File::parse(&*data).map_err(unreadable)?;
    Ok(elf.section_by_name(".debug_line").is_some()
        || functions(&elf).any(|(name, _)| shown(name).is_some()))
}

/// Returns how far a function that a library exports is from the library's beginning.
pub(super) fn offset_of(library: &Path, function: &str) -> Option<u64> {
    let data = map(&File::open(library).ok()?).ok()?;
    let elf = object::File::parse(&*data).ok()?;
    let symbol = elf
        .dynamic_symbols()
        .find(|it| it.is_definition() && it.name() == Ok(function))?;
    Some(symbol.address() - base_of(&elf))
}

fn base_of(elf: &object::File<'_>) -> u64 {
    elf.segments()
        .next()
        .map_or(0, |first| first.address() - first.file_range().0)
}

fn functions<'a>(elf: &'a object::File<'_>) -> impl Iterator<Item = (&'a str, u64)> {
    let code = elf
        .symbols()
        .filter(|it| it.kind() == SymbolKind::Text && it.is_definition() && it.size() > 0);
    code.filter_map(|symbol| Some((symbol.name().ok()?, symbol.address())))
}

/// Returns the name of a place as people know it, or `None` for a function of a runtime.
pub(super) fn shown(name: &str) -> Option<String> {
    let name = format!("{:#}", rustc_demangle::demangle(name));
    let path = name.trim_start_matches(['<', '&']);
    RUNTIME_SYMBOLS
        .iter()
        .all(|runtime| !path.starts_with(runtime))
        .then_some(name)
}

fn map(file: &File) -> io::Result<Mmap> {
    // SAFETY: a program cannot be written while it runs, and a change to a library would break its process too.
    unsafe { Mmap::map(file) }
}

/// Go compresses its sections with zlib.
fn content<'a>(section: &object::Section<'a, '_>) -> io::Result<Cow<'a, [u8]>> {
    let stored = section.compressed_data().map_err(unreadable)?;
    if stored.format == CompressionFormat::None {
        return Ok(stored.data.into());
    }
    let mut bytes = Vec::new();
    ZlibDecoder::new(stored.data).read_to_end(&mut bytes)?;
    Ok(bytes.into())
}

fn unreadable(why: impl ToString) -> io::Error {
    io::Error::other(why.to_string())
}

fn statements(elf: &object::File<'_>) -> io::Result<Vec<(String, u64)>> {
    let sections = DwarfSections::load(|id| match (id, elf.section_by_name(id.name())) {
        (SectionId::DebugLine | SectionId::DebugLineStr, Some(section)) => content(&section),
        _ => Ok(Cow::Borrowed(&[][..])),
    })?;
    let dwarf: Dwarf<_> = sections.borrow(|section| EndianSlice::new(section, LittleEndian));
    let code: Range<u64> =
        (elf.section_by_name(".text")).map_or(0..0, |it| it.address()..it.address() + it.size());
    let (mut by_file, mut offset) = (BTreeMap::<String, BTreeMap<u64, u64>>::new(), 0);
    while let Ok(table) = dwarf
        .debug_line
        .program(DebugLineOffset(offset), 8, None, None)
    {
        let header = table.header();
        offset += header.unit_length() + usize::from(header.format().initial_length_size());
        let (mut rows, mut firsts, mut is_linked) = (table.rows(), BTreeMap::new(), None);
        while let Some((_, row)) = rows.next_row().map_err(unreadable)? {
            // The rows of a function that the linker has dropped count from 0, and may fall amid other instructions.
            if row.end_sequence() {
                is_linked = None;
            } else if *is_linked.get_or_insert(code.contains(&row.address()))
                && let Some(line) = row.line().filter(|_| row.is_stmt())
            {
                let lines: &mut BTreeMap<u64, u64> = firsts.entry(row.file_index()).or_default();
                lines.entry(line.get()).or_insert(row.address());
            }
        }
        let header = rows.header();
        let text = |value| Some(dwarf.attr_line_string(value).ok()?.to_string_lossy());
        for (file, lines) in firsts
            .into_iter()
            .filter_map(|(at, lines)| Some((header.file(at)?, lines)))
        {
            let [folder, name] =
                [file.directory(header), Some(file.path_name())].map(|it| it.and_then(text));
            let path = Path::new(&*folder.unwrap_or_default()).join(&*name.unwrap_or_default());
            by_file
                .entry(path.display().to_string())
                .or_default()
                .extend(lines);
        }
    }
    let go_root = by_file
        .keys()
        .find_map(|path| path.strip_suffix("runtime/proc.go"))
        .map(str::to_owned);
    by_file.retain(|path, _| !is_runtime(path, go_root.as_deref()));
    let places = by_file.iter().flat_map(|(path, lines)| {
        // Many folders have a file of the same name.
        let name = path
            .rmatch_indices('/')
            .nth(1)
            .map_or(&**path, |(at, _)| &path[at + 1..]);
        lines
            .iter()
            .map(move |(line, address)| (format!("{name}:{line}"), *address))
    });
    Ok(places.collect())
}

/// `go_root` is the folder of Go's standard library. With `-trimpath` it is empty, and a module's path has a dot.
fn is_runtime(path: &str, go_root: Option<&str>) -> bool {
    let in_go_root = go_root.and_then(|root| path.strip_prefix(root)?.split_once('/'));
    let is_generated = path.ends_with("<autogenerated>") || path.ends_with(".s");
    is_generated
        || in_go_root.is_some_and(|(first, _)| !first.is_empty() && !first.contains('.'))
        || RUNTIME_PATHS
            .iter()
            .any(|runtime| path.starts_with(runtime))
}
