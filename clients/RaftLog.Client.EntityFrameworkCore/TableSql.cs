using System.Data.Common;
using System.Globalization;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Storage;

namespace RaftLog.Client.EntityFrameworkCore;

/// <summary>Builds the statements for one of this package's tables that EF Core's queries cannot express.</summary>
/// <param name="context">The database.</param>
/// <param name="name">The entity type.</param>
internal sealed class TableSql(DbContext context, string name)
{
    /// <summary>SQL Server accepts 1,000 rows and 2,100 parameters.</summary>
    private const int ParametersPerStatement = 2000;

    /// <summary>At 1,000 values, MariaDB turns a list into a subquery, and then waits for uncommitted rows.</summary>
    private const int MySqlListLengthMax = 500;

    private readonly IEntityType _type = context.Set<Row>(name).EntityType;
    private readonly ISqlGenerationHelper _sql = context.GetService<ISqlGenerationHelper>();
    private readonly List<(IProperty Property, object Value)> _parameters = [];

    internal string Table => _sql.DelimitIdentifier(Identifier.Name, Identifier.Schema);

    private StoreObjectIdentifier Identifier =>
        StoreObjectIdentifier.Table(_type.GetTableName() ?? name, _type.GetSchema());

    internal string Column(string property) =>
        _sql.DelimitIdentifier(_type.GetProperty(property).GetColumnName(Identifier) ?? property);

    /// <summary>Returns the placeholder of a value in the next statement.</summary>
    internal string Parameter(string property, object value)
    {
        _parameters.Add((_type.GetProperty(property), value));
        return string.Create(CultureInfo.InvariantCulture, $"{{{_parameters.Count - 1}}}");
    }

    internal async Task ExecuteAsync(string statement, CancellationToken ct)
    {
        using var source = context.Database.GetDbConnection().CreateCommand();
        List<DbParameter> parameters =
        [
            .. _parameters.Select(
                (each, index) =>
                    each.Property.GetRelationalTypeMapping().CreateParameter(source, $"p{index}", each.Value)
            ),
        ];
        _parameters.Clear();
        await context.Database.ExecuteSqlRawAsync(statement, parameters, ct).ConfigureAwait(false);
    }

    /// <summary>
    /// Changes rows by their primary key. MySQL would rather scan a small table, and wait for each uncommitted row.
    /// </summary>
    /// <param name="rows">The rows.</param>
    /// <param name="assignment">Builds the text after <c>SET</c>; null to delete the rows.</param>
    /// <param name="condition">Builds the text after <c>WHERE</c>, with at most two parameters for each row.</param>
    /// <param name="ct">Cancels the statements.</param>
    internal async Task ChangeAsync<T>(
        IEnumerable<T> rows,
        Func<TableSql, string>? assignment,
        Func<TableSql, T[], string> condition,
        CancellationToken ct
    )
    {
        var hint = context.IsMySql() ? " FORCE INDEX (PRIMARY)" : "";
        foreach (var chunk in rows.Chunk(context.IsMySql() ? MySqlListLengthMax : ParametersPerStatement / 2))
        {
            var change = assignment is null
                ? $"DELETE {(hint.Length > 0 ? $"{Table} " : "")}FROM {Table}{hint}"
                : $"UPDATE {Table}{hint} SET {assignment(this)}";
            await ExecuteAsync($"{change} WHERE {condition(this, chunk)}", ct).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the condition that a column has one of the values.</summary>
    internal string In<T>(string property, IEnumerable<T> values)
        where T : notnull =>
        $"{Column(property)} IN ({string.Join(", ", values.Select(each => Parameter(property, each)))})";

    /// <summary>
    /// Inserts rows that have the same properties. <c>SaveChanges</c> would run the application's overrides and
    /// interceptors, which may need a request's user. A required column that the application has added gets its type's
    /// default.
    /// </summary>
    internal async Task InsertAsync(IReadOnlyList<Row> rows, CancellationToken ct)
    {
        var properties = _type
            .GetProperties()
            .Where(each => rows[0].ContainsKey(each.Name) || NeedsValue(each))
            .ToList();
        var columns = string.Join(", ", properties.Select(each => Column(each.Name)));
        foreach (var chunk in rows.Chunk(ParametersPerStatement / properties.Count))
        {
            var values = chunk.Select(row =>
                $"({string.Join(", ", properties.Select(each => Parameter(each.Name, row.GetValueOrDefault(each.Name) ?? DefaultOf(each.ClrType))))})"
            );
            await ExecuteAsync($"INSERT INTO {Table} ({columns}) VALUES {string.Join(", ", values)}", ct)
                .ConfigureAwait(false);
        }
    }

    private static bool NeedsValue(IProperty property) =>
        property is { IsNullable: false, ValueGenerated: ValueGenerated.Never };

    private static object DefaultOf(Type type) =>
        type == typeof(DateTime) ? DateTime.UnixEpoch
        : type == typeof(byte[]) ? Array.Empty<byte>()
        : (type.IsValueType ? Activator.CreateInstance(type) : null) ?? "";
}
