/**
 * Aggregation expressions: from the values a client sends to a tree that is evaluated on a document.
 *
 * <p><b>Way through.</b> {@link io.ostraka.query.expression.ExpressionParser} reads BSON into an
 * {@link io.ostraka.query.expression.Expression}; {@link io.ostraka.query.expression.Evaluator} prepares it once
 * and evaluates it on rows. Functions of values are entries of one table, made of families; forms
 * that evaluate their arguments themselves ($cond, $let, $map and so on) are records of their own.
 *
 * <p><b>Always.</b> Documents and arrays are views of stored bytes; only the values read are decoded. Constants are folded when read.
 */
package io.ostraka.query.expression;
