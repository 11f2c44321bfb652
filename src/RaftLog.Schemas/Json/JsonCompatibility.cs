namespace RaftLog.Schemas.Json;

/// <summary>
/// Proves that every value that is valid for the writer is valid for the reader. The proof is sound but incomplete:
/// a pair for which it finds no proof is reported as incompatible.
/// </summary>
/// <remarks>
/// Each of the reader's constraints must follow from the writer's constraints. If that fails, the writer is split into
/// its alternatives. A recursive pair is assumed to hold while it is being proved, which is an induction on the depth
/// of the value.
/// </remarks>
/// <param name="budget">Bounds the work.</param>
/// <param name="appliesDefaults">
/// True to assume that the reader fills a missing required property with its default, as Confluent's registry does.
/// </param>
internal sealed class JsonCompatibility(WorkBudget budget, bool appliesDefaults)
{
    private const int StepsPerPair = 40;

    /// <summary>The number of nested properties that are searched for a discriminator.</summary>
    private const int DiscriminatorDepthMax = 3;

    private static readonly Subschema[] SingleTypes =
    [
        .. Enum.GetValues<JsonTypes>()
            .Where(static type => int.IsPow2((int)type))
            .Select(static type => new Subschema { Types = type }),
    ];

    private readonly JsonValidator _validator = new(budget);
    private readonly Dictionary<(Subschema, Conjunction), List<Violation>> _results = [];
    private readonly Stack<(Subschema, Conjunction)> _assumed = [];
    private int _depth;

    /// <summary>The proof for conditions such as <c>if</c> and <c>not</c>, which test the value as written.</summary>
    private JsonCompatibility WithoutDefaults => field ??= appliesDefaults ? new(budget, appliesDefaults: false) : this;

    internal static List<Incompatibility> Find(Subschema reader, Subschema writer, WorkBudget budget) =>
        [
            .. new JsonCompatibility(budget, appliesDefaults: true)
                .Compare(reader, new([writer], budget), FieldPath.Root)
                .Select(static each => new Incompatibility(each.Code, each.Path.ToString(), each.Reason))
                .Distinct(),
        ];

    internal List<Violation> Compare(Subschema reader, Conjunction writer, FieldPath path)
    {
        // A deep stack slows down every garbage collection, so depth costs steps too.
        budget.Spend(StepsPerPair + _depth);
        if (writer.Types == JsonTypes.None || writer.Has(reader))
            return [];
        if (_results.TryGetValue((reader, writer), out var violations))
            return violations;
        var mark = _assumed.Count;
        _assumed.Push((reader, writer));
        _results[(reader, writer)] = [];
        _depth++;
        violations = Limit(CompareConstraints(reader, writer, path));
        if (violations.Count > 0 && CasesOf(reader, writer) is { } cases)
            violations = Limit(cases.SelectMany(each => Compare(reader, writer.With(each), path)));
        _depth--;

        // The proofs made since this assumption may depend on it.
        while (violations.Count > 0 && _assumed.Count > mark)
            _results.Remove(_assumed.Pop());
        return _results[(reader, writer)] = violations;
    }

    internal bool Accepts(Subschema reader, Subschema writer, FieldPath path) =>
        WithoutDefaults.Compare(reader, new([writer], budget), path).Count == 0;

    internal bool HasDefault(Subschema reader, string property) =>
        appliesDefaults
        && reader.Properties.GetValueOrDefault(property) is { Default: { } value } schema
        && _validator.IsValid(schema, value);

    private static List<Violation> Limit(IEnumerable<Violation> violations) =>
        [.. violations.Take(SchemaLimits.IncompatibilitiesMax)];

    private static IEnumerable<Subschema>? CasesOf(Subschema reader, Conjunction writer) =>
        writer.OpenAlternatives
        ?? (reader.AnyOf.Count + reader.OneOf.Count > 0 && !int.IsPow2((int)writer.Types) ? SingleTypes : null);

    private IEnumerable<Violation> CompareConstraints(Subschema reader, Conjunction writer, FieldPath path)
    {
        if (reader.Unsupported is { } feature)
            return [new("UNDECIDABLE", path, $"the reader uses {feature}, which cannot be compared")];
        if (writer.Values is { } values)
        {
            return values
                .Where(value =>
                    !_validator.IsValid(reader, value) && writer.Parts.All(part => _validator.IsValid(part, value))
                )
                .Select(value => new Violation(
                    "VALUE_REMOVED",
                    path,
                    $"the writer allows {JsonText.Describe(value)}, and the reader does not"
                ));
        }

        return new KeywordComparison(this, reader, writer, path, budget)
            .Find()
            .Concat(reader.AllOf.SelectMany(part => Compare(part, writer, path)))
            .Concat(CompareBranches(reader.AnyOf, writer, path, isExclusive: false))
            .Concat(CompareBranches(reader.OneOf, writer, path, isExclusive: true))
            .Concat(reader.Conditional is { } conditional ? CompareConditional(conditional, writer, path) : [])
            .Concat(
                reader.Not is { } forbidden && !Excludes(writer, forbidden, path)
                    ? [new("NOT_EXTENDED", path, "the writer may allow values that the reader's 'not' forbids")]
                    : []
            );
    }

    private List<Violation> CompareBranches(
        IReadOnlyList<Subschema> branches,
        Conjunction writer,
        FieldPath path,
        bool isExclusive
    )
    {
        if (branches.Count == 0)
            return [];
        var candidates = branches.Where(branch => !IsEmpty(writer.With(branch), DiscriminatorDepthMax)).ToList();
        if (candidates is [var only])
            return Compare(only, writer, path);

        // A branch that needs a default must not displace the branch that matches the value as written.
        var accepting = candidates.FindIndex(branch => WithoutDefaults.Compare(branch, writer, path).Count == 0);
        if (accepting < 0)
            accepting = candidates.FindIndex(branch => Compare(branch, writer, path).Count == 0);
        if (accepting < 0)
            return
            [
                new(
                    "BRANCH_MISSING",
                    path,
                    $"no branch of the reader's {(isExclusive ? "oneOf" : "anyOf")} accepts every {JsonValues.Describe(writer.Types)} that the writer allows"
                ),
            ];
        candidates.RemoveAt(accepting);
        return isExclusive && !candidates.TrueForAll(other => Excludes(writer, other, path))
            ?
            [
                new(
                    "BRANCHES_OVERLAP",
                    path,
                    "a value of the writer may match two branches of the reader's oneOf; use anyOf, or add a required property that distinguishes the branches"
                ),
            ]
            : [];
    }

    private List<Violation> CompareConditional(Conditional reader, Conjunction writer, FieldPath path)
    {
        var same = writer
            .Parts.Select(static part => part.Conditional)
            .OfType<Conditional>()
            .Where(each => Accepts(each.If, reader.If, path) && Accepts(reader.If, each.If, path))
            .ToList();
        List<Violation> violations = [];
        if (!Excludes(writer, reader.If, path))
            violations.AddRange(Compare(reader.Then, writer.With(same.Select(static each => each.Then)), path));
        if (WithoutDefaults.Compare(reader.If, writer, path).Count > 0)
            violations.AddRange(Compare(reader.Else, writer.With(same.Select(static each => each.Else)), path));
        return violations;
    }

    /// <summary>True if no value of the writer can match the schema.</summary>
    private bool Excludes(Conjunction writer, Subschema schema, FieldPath path) =>
        IsEmpty(writer.With(schema), DiscriminatorDepthMax)
        || writer.Excluded.Any(excluded => Accepts(excluded, schema, path));

    /// <summary>True if the constraints are proved to contradict each other.</summary>
    private bool IsEmpty(Conjunction all, int depth)
    {
        if (all.Types == JsonTypes.None)
            return true;
        if (all.Values is { } values)
            return !values.Any(value => all.Parts.All(part => _validator.IsValid(part, value)));
        var bounds = all
            .Parts.SelectMany(static part => part.Bounds)
            .Where(bound => bound.AppliesTo.HasFlag(all.Types))
            .ToList();
        budget.Spend((long)bounds.Count * bounds.Count);
        return bounds.Exists(bound => bounds.Exists(bound.Contradicts))
            || (
                depth > 0
                && all.Types == JsonTypes.Object
                && all.Parts.SelectMany(static part => part.Required)
                    .Any(name => IsEmpty(all.Property(name), depth - 1))
            );
    }
}
