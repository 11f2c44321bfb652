namespace RaftLog.Schemas.Avro;

/// <summary>
/// Checks that the specification's schema resolution succeeds for every value of the writer's schema. The codes are
/// those of Apache Avro's own compatibility check.
/// </summary>
internal sealed class AvroCompatibility(WorkBudget budget)
{
    private readonly HashSet<(AvroNode Reader, AvroNode Writer)> _visited = [];
    private readonly List<Incompatibility> _found = [];

    internal static List<Incompatibility> Find(AvroNode reader, AvroNode writer, WorkBudget budget)
    {
        var check = new AvroCompatibility(budget);
        check.Compare(reader, writer, FieldPath.Root);
        return check._found;
    }

    private static bool IsPromotable(AvroKind writer, AvroKind reader) =>
        (writer >= AvroKind.Int && reader > writer && reader <= AvroKind.Double)
        || (writer, reader) is (AvroKind.Bytes, AvroKind.String) or (AvroKind.String, AvroKind.Bytes);

    private void Compare(AvroNode reader, AvroNode writer, FieldPath path)
    {
        budget.Spend(4);
        if (_found.Count >= SchemaLimits.IncompatibilitiesMax || !_visited.Add((reader, writer)))
            return;
        if (writer.Kind == AvroKind.Union)
        {
            foreach (var branch in writer.Children)
                Compare(reader, branch, path);
        }
        else if (reader.Kind == AvroKind.Union)
        {
            if (SelectBranch(reader, writer) is { } branch)
                Compare(branch, writer, path);
            else
                Add(
                    "MISSING_UNION_BRANCH",
                    path,
                    $"the reader's union {reader} has no branch for the writer's {writer}"
                );
        }
        else if (reader.Kind == writer.Kind)
        {
            CompareSameKind(reader, writer, path);
        }
        else if (!IsPromotable(writer.Kind, reader.Kind))
        {
            Add("TYPE_MISMATCH", path, $"the writer's {writer} cannot be read as {reader}");
        }
    }

    private AvroNode? SelectBranch(AvroNode union, AvroNode writer) =>
        union.Children.FirstOrDefault(branch => budget.SpendOn(branch.FullName) == writer.FullName)
        ?? union.Children.FirstOrDefault(branch =>
            branch.Kind == writer.Kind ? NamesMatch(branch, writer) : IsPromotable(writer.Kind, branch.Kind)
        );

    private bool NamesMatch(AvroNode reader, AvroNode writer) =>
        reader.Name == budget.SpendOn(writer.Name)
        || reader.Aliases.Any(alias => budget.SpendOn(alias) == writer.FullName);

    private void CompareSameKind(AvroNode reader, AvroNode writer, FieldPath path)
    {
        if (!NamesMatch(reader, writer))
            Add(
                "NAME_MISMATCH",
                path,
                $"the reader's {reader} needs the alias '{writer.FullName}', which is the writer's name"
            );
        if (reader.Size != writer.Size)
            Add(
                "FIXED_SIZE_MISMATCH",
                path,
                $"the reader's size is {reader.Size} and the writer's size is {writer.Size}"
            );
        if (
            (reader.Decimal, writer.Decimal) is ({ } read, { } written)
            && (read.Scale != written.Scale || read.Precision < written.Precision)
        )
            Add("TYPE_MISMATCH", path, $"the writer's {written} cannot be read as {read}");
        if (
            reader.DefaultSymbol is null
            && writer.Symbols.Keys.Where(symbol => !reader.Symbols.ContainsKey(budget.SpendOn(symbol))).ToList()
                is [_, ..] missing
        )
            Add(
                "MISSING_ENUM_SYMBOLS",
                path,
                $"the reader's {reader} has no default and lacks the writer's {SchemaException.Clip(string.Join(", ", missing))}"
            );
        if (reader.Children is [var element])
            Compare(element, writer.Children[0], path.Elements);
        foreach (var (name, field) in reader.Fields)
            CompareField(name, field, writer, path[name]);
    }

    private void CompareField(string name, AvroField field, AvroNode writer, FieldPath path)
    {
        const string Code = "READER_FIELD_MISSING_DEFAULT_VALUE";
        if (
            field.Aliases.Prepend(name).FirstOrDefault(each => writer.Fields.ContainsKey(budget.SpendOn(each))) is
            { } written
        )
            Compare(field.Type, writer.Fields[written].Type, path);
        else if (field.Default is not { } value)
            Add(Code, path, $"the writer has no field '{name}', and the reader's field has no default");
        else if (!AvroEncoder.IsValidDefault(field.Type, value, budget))
            Add(Code, path, $"the writer has no field '{name}', and the reader's default is not a valid {field.Type}");
    }

    private void Add(string code, FieldPath path, string reason)
    {
        if (_found.Count < SchemaLimits.IncompatibilitiesMax)
            _found.Add(new(code, path.ToString(), reason));
    }
}
