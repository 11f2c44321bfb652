using RaftLog.ProfileConverter;

// Methods that ran less often than this ran only at startup, or are too rare to be worth their larger code.
const long CountMin = 3000;

if (args is not [var program, var output, .. { Length: > 0 } dumps])
{
    Console.Error.WriteLine(
        """
        usage: RaftLog.ProfileConverter FOLDER OUTPUT.mibc DUMP...
        Converts the JIT's profile dumps of the program in FOLDER for the native compiler. bench/record-profile runs this.
        """
    );
    return 2;
}

var profiles = new Dictionary<MethodKey, MethodProfile>();
foreach (var dump in dumps)
    JitDump.Read(File.ReadLines(dump), profiles);

var members = new MemberResolver(program);
var writer = new MibcWriter(members);
var hot = profiles.Where(static each => each.Value.CountMax >= CountMin).ToList();
var written = 0;
foreach (var (method, profile) in hot.OrderBy(static each => each.Key.ToString(), StringComparer.Ordinal))
{
    if (writer.TryAdd(method, profile))
        written++;
}

writer.Save(output);
Console.WriteLine($"{output}: {written} of {hot.Count} hot methods");
return written > 0 ? 0 : 1;
