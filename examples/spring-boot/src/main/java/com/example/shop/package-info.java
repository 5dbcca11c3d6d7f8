/** A Spring Data application that stores orders in a sharded collection. */
package com.example.shop;
